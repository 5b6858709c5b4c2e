import { decode } from './bytes.js';

// Kubernetes stores its objects as protobuf: "k8s\0", then an envelope with apiVersion, kind and the object. The names of fields are not in the data.
// Below are those of the kinds that people look at most; the fields of others are shown by their numbers.

const start = 'k8s\0';

export const isKubernetes = value => value.startsWith(start);

// A field is 'number name:type'. Types: s text, i integer, b yes or no, m<s> map to texts, t time, q quantity, y bytes, or the name of another message. [] is a list.
const messages = {
  Other: '1 metadata:ObjectMeta',
  Guess: new Map(),
  ObjectMeta: '1 name:s 2 generateName:s 3 namespace:s 5 uid:s 6 resourceVersion:s 7 generation:i 8 creationTimestamp:t 9 deletionTimestamp:t 10 deletionGracePeriodSeconds:i '
    + '11 labels:m 12 annotations:m 13 ownerReferences:OwnerReference[] 14 finalizers:s[] 17 managedFields:Guess[]',
  OwnerReference: '1 kind:s 3 name:s 4 uid:s 5 apiVersion:s 6 controller:b 7 blockOwnerDeletion:b',
  LabelSelector: '1 matchLabels:m 2 matchExpressions:Requirement[]',
  Requirement: '1 key:s 2 operator:s 3 values:s[]',
  ObjectReference: '1 kind:s 2 namespace:s 3 name:s 4 uid:s 5 apiVersion:s 6 resourceVersion:s 7 fieldPath:s',
  Named: '1 name:s',
  ConfigMap: '1 metadata:ObjectMeta 2 data:m 3 binaryData:m 4 immutable:b',
  Secret: '1 metadata:ObjectMeta 2 data:m 3 type:s 4 stringData:m 5 immutable:b',
  Namespace: '1 metadata:ObjectMeta 2 spec:NamespaceSpec 3 status:NamespaceStatus',
  NamespaceSpec: '1 finalizers:s[]',
  NamespaceStatus: '1 phase:s',
  ServiceAccount: '1 metadata:ObjectMeta 2 secrets:ObjectReference[] 3 imagePullSecrets:Named[] 4 automountServiceAccountToken:b',
  Lease: '1 metadata:ObjectMeta 2 spec:LeaseSpec',
  LeaseSpec: '1 holderIdentity:s 2 leaseDurationSeconds:i 3 acquireTime:t 4 renewTime:t 5 leaseTransitions:i',
  Service: '1 metadata:ObjectMeta 2 spec:ServiceSpec',
  ServiceSpec: '1 ports:ServicePort[] 2 selector:m 3 clusterIP:s 4 type:s 5 externalIPs:s[] 7 sessionAffinity:s 8 loadBalancerIP:s 10 externalName:s 11 externalTrafficPolicy:s '
    + '17 ipFamilyPolicy:s 18 clusterIPs:s[] 19 ipFamilies:s[] 22 internalTrafficPolicy:s',
  ServicePort: '1 name:s 2 protocol:s 3 port:i 4 targetPort:IntOrString 5 nodePort:i 6 appProtocol:s',
  IntOrString: '1 type:i 2 intVal:i 3 strVal:s',
  Pod: '1 metadata:ObjectMeta 2 spec:PodSpec 3 status:PodStatus',
  PodTemplateSpec: '1 metadata:ObjectMeta 2 spec:PodSpec',
  PodSpec: '1 volumes:Volume[] 2 containers:Container[] 3 restartPolicy:s 4 terminationGracePeriodSeconds:i 5 activeDeadlineSeconds:i 6 dnsPolicy:s 7 nodeSelector:m 8 serviceAccountName:s '
    + '9 serviceAccount:s 10 nodeName:s 11 hostNetwork:b 12 hostPID:b 13 hostIPC:b 15 imagePullSecrets:Named[] 16 hostname:s 17 subdomain:s 19 schedulerName:s 20 initContainers:Container[] '
    + '22 tolerations:Toleration[] 24 priorityClassName:s 25 priority:i 30 enableServiceLinks:b 31 preemptionPolicy:s',
  Toleration: '1 key:s 2 operator:s 3 value:s 4 effect:s 5 tolerationSeconds:i',
  Volume: '1 name:s 2 volumeSource:VolumeSource',
  VolumeSource: '1 hostPath:HostPath 2 emptyDir:EmptyDir 6 secret:SecretVolume 10 persistentVolumeClaim:ClaimVolume 19 configMap:ConfigMapVolume',
  HostPath: '1 path:s 2 type:s',
  EmptyDir: '1 medium:s 2 sizeLimit:q',
  SecretVolume: '1 secretName:s 3 defaultMode:i 4 optional:b',
  ClaimVolume: '1 claimName:s 2 readOnly:b',
  ConfigMapVolume: '1 localObjectReference:Named 3 defaultMode:i 4 optional:b',
  Container: '1 name:s 2 image:s 3 command:s[] 4 args:s[] 5 workingDir:s 6 ports:ContainerPort[] 7 env:EnvVar[] 8 resources:Resources 9 volumeMounts:VolumeMount[] 13 terminationMessagePath:s '
    + '14 imagePullPolicy:s 16 stdin:b 17 stdinOnce:b 18 tty:b 20 terminationMessagePolicy:s',
  ContainerPort: '1 name:s 2 hostPort:i 3 containerPort:i 4 protocol:s 5 hostIP:s',
  EnvVar: '1 name:s 2 value:s',
  Resources: '1 limits:mq 2 requests:mq',
  VolumeMount: '1 name:s 2 readOnly:b 3 mountPath:s 4 subPath:s',
  PodStatus: '1 phase:s 2 conditions:PodCondition[] 3 message:s 4 reason:s 5 hostIP:s 6 podIP:s 7 startTime:t 8 containerStatuses:ContainerStatus[] 9 qosClass:s',
  PodCondition: '1 type:s 2 status:s 3 lastProbeTime:t 4 lastTransitionTime:t 5 reason:s 6 message:s',
  ContainerStatus: '1 name:s 4 ready:b 5 restartCount:i 6 image:s 7 imageID:s 8 containerID:s 9 started:b',
  Deployment: '1 metadata:ObjectMeta 2 spec:DeploymentSpec 3 status:DeploymentStatus',
  DeploymentSpec: '1 replicas:i 2 selector:LabelSelector 3 template:PodTemplateSpec 5 minReadySeconds:i 6 revisionHistoryLimit:i 7 paused:b 9 progressDeadlineSeconds:i',
  DeploymentStatus: '1 observedGeneration:i 2 replicas:i 3 updatedReplicas:i 4 availableReplicas:i 5 unavailableReplicas:i 7 readyReplicas:i',
  ReplicaSet: '1 metadata:ObjectMeta 2 spec:ReplicaSetSpec 3 status:ReplicaSetStatus',
  ReplicaSetSpec: '1 replicas:i 2 selector:LabelSelector 3 template:PodTemplateSpec 4 minReadySeconds:i',
  ReplicaSetStatus: '1 replicas:i 2 fullyLabeledReplicas:i 3 observedGeneration:i 4 readyReplicas:i 5 availableReplicas:i',
};

const fieldsOf = name => {
  const text = messages[name];
  if (typeof text !== 'string') return text;
  const fields = new Map(text.match(/\d+ \S+/g).map(field => {
    const [, number, label, type, list] = /^(\d+) (\w+):(\w+)(\[\])?$/.exec(field);
    return [Number(number), { label, type, isList: Boolean(list) }];
  }));
  messages[name] = fields;
  return fields;
};

/** Reads the fields of a message: [number, value], where the value is a BigInt or bytes. */
function* fieldsIn(bytes) {
  let at = 0;
  const varint = () => {
    let result = 0n;
    for (let shift = 0n; ; shift += 7n) {
      if (at >= bytes.length || shift > 63n) throw new Error('the value ends in the middle of a number');
      const byte = bytes.charCodeAt(at++);
      result |= BigInt(byte & 127) << shift;
      if (byte < 128) return BigInt.asIntN(64, result);
    }
  };
  while (at < bytes.length) {
    const tag = Number(varint());
    const length = [() => -1, () => 8, () => Number(varint()), undefined, undefined, () => 4][tag & 7]?.();
    if (length === undefined || length > bytes.length - at) throw new Error('the value is no valid protobuf');
    if (length < 0) {
      yield [tag >> 3, varint()];
    } else {
      yield [tag >> 3, bytes.slice(at, at + length)];
      at += length;
    }
  }
}

const textOf = bytes => decode(bytes) ?? 'base64:' + btoa(bytes);

function timeOf(bytes) {
  const seconds = new Map(fieldsIn(bytes)).get(1);
  return seconds ? new Date(Number(seconds) * 1000).toISOString().replace('.000', '') : null;
}

function valueOf(type, value) {
  if (typeof value === 'bigint') return type === 'b' ? value !== 0n : Number(value);
  switch (type) {
    case 's': return textOf(value);
    case 't': return timeOf(value);
    case 'q': return textOf(new Map(fieldsIn(value)).get(1) ?? '');
    default: return message(type, value);
  }
}

function message(type, bytes) {
  const fields = fieldsOf(type);
  const result = {};
  for (const [number, value] of fieldsIn(bytes)) {
    const field = fields.get(number);
    if (!field) {
      const name = `field ${number}`;
      const shown = typeof value === 'bigint' ? Number(value) : guess(value);
      result[name] = name in result ? [].concat(result[name], [shown]) : shown;
    } else if (field.type === 'm' || field.type === 'mq') {
      const entry = new Map(fieldsIn(value));
      (result[field.label] ??= {})[textOf(entry.get(1) ?? '')] = valueOf(field.type === 'm' ? 's' : 'q', entry.get(2) ?? '');
    } else if (field.isList) {
      (result[field.label] ??= []).push(valueOf(field.type, value));
    } else {
      result[field.label] = valueOf(field.type, value);
    }
  }
  // Kubernetes writes these as part of what is around them.
  if (type === 'Volume') return { name: result.name, ...result.volumeSource };
  if (type === 'ConfigMapVolume') return { ...result.localObjectReference, ...result, localObjectReference: undefined };
  if (type === 'IntOrString') return result.type === 1 ? result.strVal : result.intVal;
  return result;
}

/** What an unknown field holds: a text, or a message if it can be read as one. */
function guess(bytes) {
  if (/^[\x20-\x7e\n]*$/.test(bytes)) return bytes;
  try {
    return message('Guess', bytes);
  } catch {
    return textOf(bytes);
  }
}

/** The object that a value of Kubernetes holds. */
export function readKubernetes(value) {
  const envelope = new Map(fieldsIn(value.slice(start.length)));
  const type = new Map(fieldsIn(envelope.get(1) ?? ''));
  const kind = textOf(type.get(2) ?? '');
  const object = message(kind in messages ? kind : 'Other', envelope.get(2) ?? '');
  // What programs note of each other's changes is longer than the rest. kubectl hides it, too.
  delete object.metadata?.managedFields;
  return JSON.parse(JSON.stringify({ apiVersion: textOf(type.get(1) ?? ''), kind, ...object }));
}
