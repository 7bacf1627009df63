# shellcheck shell=bash
# A Kubernetes control plane for a script of site.sh. It has no kubelet, so pods are scheduled but never run.
unset "${!HELM_@}" "${!KUBERNETES_@}"
export KUBECONFIG=/mnt/kubeconfig

start_kubernetes() {
  local token address=10.9.0.254 options=(--kubeconfig="$KUBECONFIG" --leader-elect=false --secure-port=0)
  token=$(openssl rand -hex 16)
  echo "$token,admin,admin,system:masters" >tokens.csv
  openssl genrsa -out accounts.key 2048
  mkdir etcd api controllers scheduler

  etcd --data-dir=etcd/data >etcd/log 2>&1 &
  # Without a kubelet, two parts of Kubernetes would mark the machines as not ready. Both are turned off.
  kube-apiserver --etcd-servers=http://127.0.0.1:2379 --advertise-address="$address" --cert-dir=api \
    --token-auth-file=tokens.csv --authorization-mode=RBAC --service-cluster-ip-range=10.96.0.0/16 \
    --service-account-issuer="https://$address" --service-account-{key,signing-key}-file=accounts.key \
    --disable-admission-plugins=TaintNodesByCondition >api/log 2>&1 &
  soon test -s api/apiserver.crt
  kubectl config set-cluster site --server="https://$address:6443" --certificate-authority=/mnt/api/apiserver.crt
  kubectl config set-credentials admin --token="$token"
  kubectl config set-context site --cluster=site --user=admin
  kubectl config use-context site
  soon kubectl get --raw /readyz

  kube-controller-manager "${options[@]}" --controllers='*,-nodelifecycle' --flex-volume-plugin-dir=/mnt/plugins \
    >controllers/log 2>&1 &
  kube-scheduler "${options[@]}" >scheduler/log 2>&1 &
  soon kubectl get serviceaccount default
  kubectl create -f - <<END
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: { name: local, annotations: { storageclass.kubernetes.io/is-default-class: "true" } }
provisioner: kubernetes.io/no-provisioner
volumeBindingMode: WaitForFirstConsumer
allowVolumeExpansion: true
END
}

# add_machine NAME: adds a machine with six local volumes.
add_machine() {
  local number
  for number in {1..6}; do
    cat <<END
apiVersion: v1
kind: PersistentVolume
metadata: { name: $1-$number }
spec:
  storageClassName: local
  accessModes: [ReadWriteOnce]
  capacity: { storage: 100Gi }
  local: { path: /srv/$number }
  nodeAffinity:
    required:
      nodeSelectorTerms: [{ matchExpressions: [{ key: kubernetes.io/hostname, operator: In, values: [$1] }] }]
---
END
  done | kubectl create -f -
  kubectl create -f - <<END
apiVersion: v1
kind: Node
metadata: { name: $1, labels: { kubernetes.io/hostname: $1 } }
status: { capacity: { cpu: "16", memory: 64Gi, pods: "100" } }
END
}

# placed STATEFULSET MACHINES: checks the sorted machines of its pods. An unschedulable pod counts as "nowhere".
placed() {
  local found
  found=$(kubectl get pods -o json | jq -r --arg owner "$1" '[.items[] | select(.metadata.ownerReferences[0].name == $owner)
    | .spec.nodeName // (.status.conditions[]? | select(.reason == "Unschedulable") | "nowhere")] | sort | join(" ")')
  [ "$found" = "$2" ] || { echo "the pods of $1 are on '$found', not on '$2'" >&2; return 1; }
}

# Completes a rolling update, which would wait for a kubelet.
replace_pods() {
  local generation
  generation=$(kubectl get statefulset eos -o 'jsonpath={.metadata.generation}')
  kubectl wait statefulset eos --timeout=2m "--for=jsonpath={.status.observedGeneration}=$generation"
  kubectl delete pods eos-{0,1,2} --force --grace-period=0 --ignore-not-found --wait=false
}

ports_of() { kubectl get service "$1" -o 'jsonpath={.spec.ports[*].port}'; }
settings_of() { kubectl get secret "$1-settings" -o 'jsonpath={.data.eos\.conf}' | base64 -d; }

# Prints what no upgrade may change.
volumes_and_keys() {
  kubectl get pvc data-eos-{0,1,2} -o custom-columns=UID:.metadata.uid,VOLUME:.spec.volumeName &&
    kubectl get secret eos-keytab -o 'jsonpath={.data}'
}
