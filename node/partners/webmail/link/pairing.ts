/**
 * Pairs a webmail server with its gateways, which it then recognises by their certificate's digest. The first gateway
 * presents the secret of a token that the server issued, which is valid once and for one day.
 *
 * A server belongs to one gateway or cluster. Pairing again replaces that owner's certificate; a different owner needs
 * a token issued for that purpose. The pending token has its own file, because the CLI creates it while the server runs
 * (node/admin/cli/commands/webmail.ts).
 */
import { createHash, randomBytes, timingSafeEqual, X509Certificate } from 'node:crypto';
import { join } from 'node:path';
import { z } from 'zod';
import { DAY_MS } from '#domain/kernel/time-units.ts';
import { formatPairingToken } from '#node/partners/webmail/protocol/pairing-token.ts';
import { createTlsIdentity, type TlsIdentity } from '#node/pki/tls/tls-identity.ts';
import { readJsonFile, readTextIfExists } from '#node/platform/files/read-if-exists.ts';
import { writeDurable } from '#node/platform/files/write-durable.ts';

const SECRET_BYTES = 32;
const TOKEN_LIFETIME_MS = DAY_MS;
const NEVER_EXPIRES = Number.MAX_SAFE_INTEGER;

const tokenSchema = z.object({
  v: z.literal(1),
  secretSha256: z.string(),
  untilMs: z.number(),
  /** Also valid for a gateway or cluster other than the current owner. */
  forNewOwner: z.boolean(),
});

const ownerSchema = z.object({
  v: z.literal(1),
  /** Identifies the gateway or cluster. */
  owner: z.string(),
  /** SHA-256 of its certificate, hex. */
  certificate: z.string(),
});

type Owner = z.infer<typeof ownerSchema>;

export type PairingResult = 'paired' | 'known' | 'no-token' | 'other-owner';

export interface Pairing {
  pair(certificate: string, secret: string, owner: string): PairingResult;
  isKnown(certificate: string): boolean;
  isRedeemable(secret: string): boolean;
  readonly hasOwner: boolean;
}

const hashSecret = (secret: string): string => createHash('sha256').update(secret).digest('hex');
const tokenFile = (folder: string): string => join(folder, 'token.json');

/** Issues a new token, invalidating any earlier one. */
export function issuePairingToken(
  folder: string,
  endpoint: { readonly host: string; readonly port: number; readonly fingerprint: string },
  { nowMs, forNewOwner = false }: { readonly nowMs: number; readonly forNewOwner?: boolean },
): string {
  const secret = issueSecret(folder, { untilMs: nowMs + TOKEN_LIFETIME_MS, forNewOwner });
  return formatPairingToken({ ...endpoint, secret });
}

/** Issues the secret of a token, invalidating any earlier one. */
function issueSecret(
  folder: string,
  options: { readonly untilMs: number; readonly forNewOwner: boolean },
): string {
  const secret = randomBytes(SECRET_BYTES).toString('base64url');
  const token = { v: 1, secretSha256: hashSecret(secret), ...options };
  // Group-readable, since it holds only a digest and the CLI cannot tell whether a backup reads this folder through an
  // ACL.
  writeDurable(tokenFile(folder), JSON.stringify(token), 0o640);
  return secret;
}

/** The secret of a built-in server does not expire, because its gateway may be unable to record it for a long time. */
export const newBuiltInSecret = (folder: string): string =>
  issueSecret(folder, { untilMs: NEVER_EXPIRES, forNewOwner: true });

/** Whether the last secret was issued by a built-in server, and not as a token for an operator. */
export const hasBuiltInSecret = (folder: string): boolean =>
  readJsonFile(tokenFile(folder), tokenSchema)?.untilMs === NEVER_EXPIRES;

export function openPairing(folder: string, nowMs: () => number): Pairing {
  const path = join(folder, 'owner.json');
  const text = readTextIfExists(path);
  let currentOwner: Owner | null = text === null ? null : ownerSchema.parse(JSON.parse(text));

  function findMatchingToken(secret: string): z.infer<typeof tokenSchema> | null {
    const tokenJson = readTextIfExists(tokenFile(folder));
    const token = tokenJson === null ? null : tokenSchema.parse(JSON.parse(tokenJson));
    if (!token || nowMs() > token.untilMs) return null;
    const actual = Buffer.from(hashSecret(secret));
    const expected = Buffer.from(token.secretSha256);
    return actual.length === expected.length && timingSafeEqual(actual, expected) ? token : null;
  }

  return {
    pair(certificate, secret, owner) {
      if (currentOwner?.certificate === certificate) return 'known';
      const token = findMatchingToken(secret);
      if (!token) return 'no-token';
      if (currentOwner && currentOwner.owner !== owner && !token.forNewOwner) return 'other-owner';
      const next: Owner = { v: 1, owner, certificate };
      writeDurable(path, JSON.stringify(next));
      currentOwner = next;
      writeDurable(tokenFile(folder), JSON.stringify({ ...token, untilMs: 0 }));
      return 'paired';
    },
    isKnown: (certificate) => currentOwner?.certificate === certificate,
    isRedeemable: (secret) => findMatchingToken(secret) !== null,
    get hasOwner() {
      return currentOwner !== null;
    },
  };
}

/** The key and certificate that identify this server to the gateways, generated at first start. */
export async function loadOrCreateIdentity(folder: string, name: string, atMs: number): Promise<TlsIdentity> {
  const keyPath = join(folder, 'link-key.pem');
  const certificatePath = join(folder, 'link-certificate.pem');
  const key = readTextIfExists(keyPath);
  const certificate = readTextIfExists(certificatePath);
  if (key !== null && certificate !== null) {
    const { raw } = new X509Certificate(certificate);
    return { key, certificate, fingerprint: createHash('sha256').update(raw).digest('hex') };
  }
  const created = await createTlsIdentity(name, atMs);
  writeDurable(keyPath, created.key);
  writeDurable(certificatePath, created.certificate);
  return created;
}
