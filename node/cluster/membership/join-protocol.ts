/**
 * The protocol between a joining gateway and the one that admits it: `POST /join`, JSON in both directions.
 * `POST /join/check` tests a join without using the token. `POST /generation` readmits a gateway from an older generation.
 *
 * The response lists certificates, members and shared settings, and contains no secrets. The cluster key is delivered
 * through the vault, sealed to the joiner's node key.
 */
import { z } from 'zod';
import { PARTITION_POLICIES } from '#domain/cluster/cut-off-site.ts';
import { sharedFileSchema } from '#node/platform/config/shared-file.ts';
import type { DerByCertificateName } from './certificate-names.ts';
import { knownMemberSchema, nodeCasSchema, partialNodeCasSchema } from './cluster-file.ts';

export const JOINER_CERTIFICATES = ['gateway', 'etcd-server', 'etcd-peer', 'etcd-client'] as const;

/** The admitting member's `spool.shadow`. It is a header because earlier releases reject unknown fields in the response. */
export const SHADOW_HEADER = 'x-sealgate-shadow';

export const JOIN_BODY_BYTES_MAX = 64 * 1024; // Five public keys and some names.

const base64urlSchema = z.string().regex(/^[A-Za-z0-9_-]{1,4000}$/);
const nameSchema = z.string().regex(/^[a-z0-9][a-z0-9-]{0,62}$/);
const urlSchema = z.string().regex(/^https:\/\/[^\s/]+:\d{1,5}$/);
const certificatesSchema = z.strictObject({
  gateway: base64urlSchema.optional(),
  'etcd-server': base64urlSchema.optional(),
  'etcd-peer': base64urlSchema.optional(),
  'etcd-client': base64urlSchema.optional(),
});

export const joinRequestSchema = z.strictObject({
  v: z.literal(1),
  tokenId: z.string().regex(/^[0-9a-f]{16}$/),
  secret: z.string().regex(/^[A-Za-z0-9_-]{43}$/),
  /** A witness declares itself as one. It runs no process that other gateways connect to. */
  witness: z.boolean(),
  node: z.string().regex(/^[a-z0-9-]{3,80}$/),
  name: nameSchema,
  version: z.string().regex(/^\d{1,5}\.\d{1,5}\.\d{1,5}$/),
  atMs: z.number().int(),
  publicKey: base64urlSchema,
  /** Empty for a witness, which does not receive the cluster key. */
  nodeKey: base64urlSchema.or(z.literal('')),
  /** SubjectPublicKeyInfo, DER. */
  publicKeys: certificatesSchema,
  site: z.string().max(63),
  peerAddress: z
    .string()
    .regex(/^[^\s/]+:\d{1,5}$/)
    .or(z.literal('')),
  etcdClient: urlSchema,
  etcdPeer: urlSchema,
  /** Whether its settings specify the managed or an external etcd. */
  engine: z.enum(['own', 'external']).default('own'),
  /** The newest log format that it can read. */
  reads: z.number().int().positive().default(1),
  /** Its settings name an HSM. Omitted otherwise, because older versions do not know the field. */
  hasToken: z.literal(true).optional(),
  /**
   * The policy for a network partition. Sent when the request is repeated after the admission, to a member
   * that has responded with SHADOW_HEADER.
   */
  whenCutOff: z.enum(PARTITION_POLICIES).optional(),
});
export type JoinRequest = z.infer<typeof joinRequestSchema>;

const PROBED_PORTS_MAX = 16;

/** What decides whether a machine can be admitted, apart from its name and role. */
export const candidateSchema = joinRequestSchema.pick({
  tokenId: true,
  secret: true,
  witness: true,
  version: true,
  atMs: true,
  engine: true,
  reads: true,
  hasToken: true,
});
export type Candidate = z.infer<typeof candidateSchema>;

const endpointSchema = z.object({ host: z.string().min(1).max(253), port: z.int().min(1).max(65_535) });

export const checkRequestSchema = candidateSchema.extend({
  /** A witness's token does not give access to the shared settings. */
  witness: z.literal(false),
  /** The ID under which an interrupted join may have used the token. */
  node: joinRequestSchema.shape.node.nullable(),
  /** The member connects to these, and sends nothing. */
  endpoints: z.array(endpointSchema).max(PROBED_PORTS_MAX),
});
export type CheckRequest = z.infer<typeof checkRequestSchema>;

/** The purposes for which one gateway connects to another. The last three are for the failover drill. */
const PORT_PURPOSES = ['peer', 'etcd', 'webmail-link', 'smtp', 'recipients', 'admin-ui'] as const;
const gatewayPortSchema = endpointSchema.extend({ purpose: z.enum(PORT_PURPOSES) });
export type GatewayPort = z.infer<typeof gatewayPortSchema>;

export const checkResponseSchema = z.object({
  name: z.string(),
  hostname: z.string(),
  isDemo: z.boolean(),
  /** The cluster key is in HSMs, and reaches the new gateway only after its token is trusted. */
  needsTrust: z.boolean(),
  ports: z.array(gatewayPortSchema),
  /** The names that other members have. */
  takenNames: z.array(z.string()),
  settings: sharedFileSchema.shape.values,
  /** For each endpoint of the request: the error code, or null if the member could connect. */
  errors: z.array(z.string().nullable()),
});
export type CheckResponse = z.infer<typeof checkResponseSchema>;

export const joinResponseSchema = z.strictObject({
  v: z.literal(1),
  clusterId: z.uuid(),
  generation: z.number().int().positive(),
  founder: z.strictObject({ node: z.string(), publicKey: base64urlSchema }),
  /** Decimal position of the admission. */
  admittedAt: z.string().regex(/^\d{1,20}$/),
  role: z.enum(['voter', 'gateway', 'standby', 'witness']),
  engine: z.enum(['own', 'external']).default('own'),
  authorities: nodeCasSchema,
  /** Additional CAs to trust during a renewal. */
  alsoTrusted: partialNodeCasSchema.default({}),
  certificates: certificatesSchema,
  /** For a witness: the current members according to etcd. */
  engineMembers: z
    .array(z.strictObject({ name: z.string(), peerUrl: urlSchema, learner: z.boolean() }))
    .default([]),
  members: z.array(knownMemberSchema),
  /** Omitted if nothing is shared, because older versions do not know the field. */
  settings: sharedFileSchema.optional(),
});
export type JoinResponse = z.infer<typeof joinResponseSchema>;

/** Why a gateway is not admitted. The joiner turns the code into a message with advice. */
export const JOIN_REFUSALS = [
  'wrong-token',
  'expired-token',
  'used-token',
  'name-taken',
  'removed-member',
  'two-voters',
  'even-voters',
  'too-many-voters',
  'no-standby-needed',
  'external-engine',
  'other-engine',
  'clock',
  'older-version',
  'newer-version',
  'not-a-voter',
  'no-security-module',
  'busy',
  'no-quorum',
  'malformed',
] as const;
export type JoinRefusal = (typeof JOIN_REFUSALS)[number];

export const joinRefusalSchema = z.object({ refusal: z.enum(JOIN_REFUSALS), detail: z.string() });

export function encodeCertificates(certificates: DerByCertificateName): z.infer<typeof certificatesSchema> {
  return Object.fromEntries(
    Object.entries(certificates).map(([name, der]) => [name, Buffer.from(der).toString('base64url')]),
  );
}

export function decodeCertificates(certificates: z.infer<typeof certificatesSchema>): DerByCertificateName {
  return Object.fromEntries(
    Object.entries(certificates).map(([name, text]) => [name, Buffer.from(text ?? '', 'base64url')]),
  );
}

export interface NewToken {
  readonly text: string;
  readonly expiresAtMs: number;
}

/** The response to a join request. */
export type Admission =
  | { readonly kind: 'admitted'; readonly response: JoinResponse }
  | { readonly kind: 'refused'; readonly refusal: JoinRefusal; readonly detail: string };

export type Refusal = Extract<Admission, { kind: 'refused' }>;

export const readmitRequestSchema = z.strictObject({
  v: z.literal(1),
  /** SubjectPublicKeyInfo, DER, base64url. */
  publicKeys: z.record(z.enum(JOINER_CERTIFICATES), z.string()),
  head: z.strictObject({
    position: z.string().regex(/^\d{1,20}$/),
    hash: z.string().regex(/^[0-9a-f]{64}$/),
  }),
});
export type ReadmitRequest = z.infer<typeof readmitRequestSchema>;

/** `onChain`: the requester's head is part of the new generation's log. */
export type Readmission =
  (Extract<Admission, { kind: 'admitted' }> & { readonly onChain: boolean }) | Refusal;
