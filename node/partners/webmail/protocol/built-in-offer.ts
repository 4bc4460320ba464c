/** The pairing details that a built-in server writes to a file for its own gateway, instead of printing a token. */
import { z } from 'zod';
import type { Layout } from '#node/platform/config/layout.ts';
import { readJsonFile } from '#node/platform/files/read-if-exists.ts';
import { pairingTokenSchema } from './pairing-token.ts';

/** The offer names no host, so that a compromised server cannot direct the gateways elsewhere. */
const offerSchema = z.object({
  fingerprint: pairingTokenSchema.shape.fingerprint,
  /** Not redeemed yet. */
  secret: pairingTokenSchema.shape.secret,
  /** Only demo mode uses these, since the settings do not name its ports. */
  port: pairingTokenSchema.shape.port,
  linkPort: pairingTokenSchema.shape.port,
});

export type BuiltInOffer = z.infer<typeof offerSchema>;

/** Null if no built-in server has run here. */
export const readPairingOffer = (layout: Pick<Layout, 'webmailPairingOffer'>): BuiltInOffer | null =>
  readJsonFile(layout.webmailPairingOffer, offerSchema);

export const loopbackUrl = (port: number): string => `http://127.0.0.1:${port}/`;
