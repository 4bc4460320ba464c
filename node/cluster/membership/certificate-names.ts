/** Which certificates a member of the cluster has, and a set of them or of their keys. */
export const NODE_CERTIFICATES = ['gateway', 'etcd-server', 'etcd-peer', 'etcd-client', 'etcd-root'] as const;
export type NodeCertificate = (typeof NODE_CERTIFICATES)[number];

/** SubjectPublicKeyInfo or certificates, DER, by their names. */
export type ByCertificate = Partial<Record<NodeCertificate, Uint8Array>>;
