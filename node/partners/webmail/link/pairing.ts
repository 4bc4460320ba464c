/**
 * Which gateways a webmail server knows: those that show the certificate whose digest it has kept. The first one brings the secret of a
 * token that the server has shown; it opens once, within a day.
 *
 * A server belongs to one gateway or cluster. When that one adds it anew, its old certificate counts no more. Another one is let in
 * with a token that was made for it.
 * The open token is a file of its own, since a command makes one while the server runs (node/admin/cli/commands/webmail.ts).
 */
import { createHash, randomBytes, timingSafeEqual, X509Certificate } from 'node:crypto';
import { join } from 'node:path';
import { z } from 'zod';
import { formatPairingToken } from '#node/partners/webmail/protocol/pairing-token.ts';
import { makeTlsIdentity, type TlsIdentity } from '#node/pki/tls/make-identity.ts';
import { readTextIfExists } from '#node/platform/files/read-if-exists.ts';
import { writeDurable } from '#node/platform/files/write-durable.ts';

const SECRET_BYTES = 32;
const TOKEN_MS = 86_400_000;

const tokenSchema = z.object({
  v: z.literal(1),
  secretSha256: z.string(),
  untilMs: z.number(),
  /** Also for a gateway or cluster that the server does not belong to. */
  forNewOwner: z.boolean(),
});

const ownerSchema = z.object({
  v: z.literal(1),
  /** Names the gateway or cluster. */
  owner: z.string(),
  /** SHA-256 of its certificate, hex. */
  certificate: z.string(),
});

type Owner = z.infer<typeof ownerSchema>;

export type PairingResult = 'paired' | 'known' | 'no-token' | 'other-owner';

export interface Pairing {
  pair(certificate: string, secret: string, owner: string): PairingResult;
  isKnown(certificate: string): boolean;
  readonly hasOwner: boolean;
}

const digestOf = (secret: string): string => createHash('sha256').update(secret).digest('hex');
const tokenFile = (folder: string): string => join(folder, 'token.json');

/** Opens a new token; one that was open before is none any more. */
export function newToken(
  folder: string,
  place: { readonly host: string; readonly port: number; readonly fingerprint: string },
  { nowMs, forNewOwner = false }: { readonly nowMs: number; readonly forNewOwner?: boolean },
): string {
  const secret = randomBytes(SECRET_BYTES).toString('base64url');
  const token = { v: 1, secretSha256: digestOf(secret), untilMs: nowMs + TOKEN_MS, forNewOwner };
  // Only a digest. The command line does not know whether a backup reads here by an ACL.
  writeDurable(tokenFile(folder), JSON.stringify(token), 0o640);
  return formatPairingToken({ ...place, secret });
}

export function openPairing(folder: string, nowMs: () => number): Pairing {
  const path = join(folder, 'owner.json');
  const text = readTextIfExists(path);
  let known: Owner | null = text === null ? null : ownerSchema.parse(JSON.parse(text));

  function opened(secret: string): z.infer<typeof tokenSchema> | null {
    const open = readTextIfExists(tokenFile(folder));
    const token = open === null ? null : tokenSchema.parse(JSON.parse(open));
    if (!token || nowMs() > token.untilMs) return null;
    const [given, wanted] = [digestOf(secret), token.secretSha256].map((one) => Buffer.from(one)) as [
      Buffer,
      Buffer,
    ];
    return given.length === wanted.length && timingSafeEqual(given, wanted) ? token : null;
  }

  return {
    pair(certificate, secret, owner) {
      if (known?.certificate === certificate) return 'known';
      const token = opened(secret);
      if (!token) return 'no-token';
      if (known && known.owner !== owner && !token.forNewOwner) return 'other-owner';
      const next: Owner = { v: 1, owner, certificate };
      writeDurable(path, JSON.stringify(next));
      known = next;
      writeDurable(tokenFile(folder), JSON.stringify({ ...token, untilMs: 0 }));
      return 'paired';
    },
    isKnown: (certificate) => known?.certificate === certificate,
    get hasOwner() {
      return known !== null;
    },
  };
}

/** Key and certificate by which the gateways know this webmail server: made at its first start. */
export async function ownIdentity(folder: string, name: string, atMs: number): Promise<TlsIdentity> {
  const [keyPath, certificatePath] = [join(folder, 'link-key.pem'), join(folder, 'link-certificate.pem')];
  const [key, certificate] = [readTextIfExists(keyPath), readTextIfExists(certificatePath)];
  if (key !== null && certificate !== null) {
    const { raw } = new X509Certificate(certificate);
    return { key, certificate, fingerprint: createHash('sha256').update(raw).digest('hex') };
  }
  const created = await makeTlsIdentity(name, atMs);
  writeDurable(keyPath, created.key);
  writeDurable(certificatePath, created.certificate);
  return created;
}
