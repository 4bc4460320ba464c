/** The names of a cluster member's certificates. */
export const NODE_CERTIFICATES = ['gateway', 'etcd-server', 'etcd-peer', 'etcd-client', 'etcd-root'] as const;
export type NodeCertificate = (typeof NODE_CERTIFICATES)[number];

/** DER certificates or SubjectPublicKeyInfo, keyed by certificate name. */
export type DerByCertificateName = Partial<Record<NodeCertificate, Uint8Array>>;
