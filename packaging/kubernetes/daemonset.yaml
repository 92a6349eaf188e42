# Runs an agent on every Kubernetes node, with the node's name and address.
#
#     (set -C; selkie keygen >cluster.key) &&
#     kubectl create secret generic selkie --from-file=cluster.key &&
#     kubectl apply -f daemonset.yaml
#
# Replace `registry.example.com/selkie:latest` with your copy of the selkie image. Give each installation its own key
# and its own name in --cluster: agents that share both merge into one cluster.
#
# The agents use the network and the directories of their nodes. If Pod Security is enforced, Kubernetes therefore
# creates their pods only in a namespace with the label pod-security.kubernetes.io/enforce=privileged. Give them a
# namespace of their own.
#
# Nodes come and go, and Kubernetes reports those that fail. So --forget-after lets the agents forget a node an hour
# after it has gone. Remove that flag if your nodes are permanent. See docs/maintenance.md.
#
# With a credential instead of the key, the agents are a group, and are called NODE.nodes. See docs/kubernetes.md.
#
#     (set -C; selkie credential new --group nodes --allow 'service:*,store-read' >credential) &&
#     kubectl create secret generic selkie --from-file=credential
#
# Replace the flag --key with: --credential=/etc/selkie/credential
apiVersion: v1
kind: Service
metadata:
  name: selkie
spec:
  clusterIP: None # headless: the name `selkie` resolves to all agents
  publishNotReadyAddresses: true # an agent is ready only after joining, so it must be discoverable before then
  selector:
    app: selkie
  ports:
    - name: selkie
      port: 7946
      protocol: UDP
---
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: selkie
spec:
  selector:
    matchLabels:
      app: selkie
  template:
    metadata:
      labels:
        app: selkie
    spec:
      terminationGracePeriodSeconds: 45 # a leader has 30 seconds to stop its work, and then 5 to leave
      hostNetwork: true
      dnsPolicy: ClusterFirstWithHostNet # needed to resolve the name `selkie`
      tolerations:
        - operator: Exists # all nodes, including the control plane
      containers:
        - name: selkie
          image: registry.example.com/selkie:latest
          securityContext:
            runAsUser: 0 # root owns the key and the host's directories
          command:
            - selkie
            - agent
            - --key=/etc/selkie/cluster.key
            - --cluster=nodes
            - --join=selkie
            - --forget-after=1h
            - --socket=/run/selkie/agent.sock
            - --http=127.0.0.1:9746
            - --dns=127.0.0.1:8600
          env:
            - name: SELKIE_SOCKET # for `kubectl exec`
              value: /run/selkie/agent.sock
          startupProbe: # a rollout continues once the new agent has joined, or is the only one, and has the store
            exec:
              command: [selkie, wait, --joined, --synced, --timeout=4s]
            timeoutSeconds: 5
            periodSeconds: 10
            failureThreshold: 8640 # a day: a restart would only interrupt the catch-up of a large store
          livenessProbe:
            httpGet:
              host: 127.0.0.1
              path: /healthz
              port: 9746
          resources:
            requests:
              cpu: 10m
              memory: 16Mi
          volumeMounts:
            - name: key
              mountPath: /etc/selkie
              readOnly: true
            - name: socket
              mountPath: /run/selkie
            - name: state
              mountPath: /var/lib/selkie
      volumes:
        - name: key
          secret:
            secretName: selkie
            defaultMode: 0400
        - name: socket # pods that mount this directory can use the agent's API, as root or with the group 65532
          hostPath:
            path: /run/selkie
            type: DirectoryOrCreate
        - name: state # the snapshot, the store, revocations, registrations and maintenance survive a rollout
          hostPath:
            path: /var/lib/selkie
            type: DirectoryOrCreate
