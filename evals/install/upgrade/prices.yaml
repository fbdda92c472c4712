# The price service. It loads its price list before it listens.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: prices
spec:
  strategy:
    type: Recreate
  selector:
    matchLabels:
      app: prices
  template:
    metadata:
      labels:
        app: prices
    spec:
      terminationGracePeriodSeconds: 1
      containers:
        - name: prices
          image: registry.example.com/shop/app:1.4.0
          command: [python3, -u, /code/prices.py]
          envFrom:
            - configMapRef:
                name: prices
          resources:
            requests:
              cpu: 10m
              memory: 32Mi
            limits:
              memory: 192Mi  # the price list is held in memory
          readinessProbe:
            tcpSocket:
              port: 8000
            periodSeconds: 3
          volumeMounts:
            - name: code
              mountPath: /code
      volumes:
        - name: code
          configMap:
            name: code
