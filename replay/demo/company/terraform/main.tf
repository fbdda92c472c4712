terraform {
  required_providers {
    aws = { source = "hashicorp/aws" }
  }
}

provider "aws" {
  region = "eu-north-1"
}

# The acquiring bank delivers one settlement file a day. We must keep each for ten years.
resource "aws_s3_bucket" "settlements" {
  bucket        = "example-wisteria-settlements"
  force_destroy = true
}

resource "aws_cloudwatch_log_group" "acquirer" {
  name              = "/payments/wisteria/acquirer"
  retention_in_days = 30
}
