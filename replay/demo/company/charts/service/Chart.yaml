apiVersion: v2
name: service
description: One service of the payments stack
version: 1.0.0
