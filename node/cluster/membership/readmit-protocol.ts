/** The protocol for readmitting a gateway from an older generation: `POST /generation`. */
import { z } from 'zod';
import type { Admission } from './join-protocol.ts';

export const READMISSION_CERTIFICATES = ['gateway', 'etcd-server', 'etcd-peer', 'etcd-client'] as const;

export const readmitRequestSchema = z.strictObject({
  v: z.literal(1),
  /** SubjectPublicKeyInfo, DER, base64url. */
  publicKeys: z.record(z.enum(READMISSION_CERTIFICATES), z.string()),
  head: z.strictObject({
    position: z.string().regex(/^\d{1,20}$/),
    hash: z.string().regex(/^[0-9a-f]{64}$/),
  }),
});
export type ReadmitRequest = z.infer<typeof readmitRequestSchema>;

/** `onChain`: the requester's head is part of the new generation's log. */
export type Readmission =
  | (Extract<Admission, { kind: 'admitted' }> & { readonly onChain: boolean })
  | Extract<Admission, { kind: 'refused' }>;
