/** Validates where an alert channel sends to. Webhook URLs and secrets are encrypted by `keys`. */

import { X509Certificate } from 'node:crypto';
import type { AlertChannel } from '#domain/admin/operators/alert-channels.ts';
import { parseMailbox } from '#domain/formats/address/address.ts';
import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { sealPassword } from '#node/admin/server/api/server-passwords.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { readCertificateFile } from '#node/formats/crypto/key-file.ts';
import { parseSyslogAddress } from '#node/platform/config/syslog-address.ts';
import { decryptWebhook, type Webhook } from './alert-senders.ts';

/** `least` is the minimum severity that the channel receives. */
export interface ChannelRequest extends Pick<AlertChannel, 'name' | 'kind' | 'least'> {
  /** For a webhook, the full URL. If absent, the current target is kept with its secret and CAs. */
  readonly target?: string | undefined;
  /** Signs webhook requests. It is never carried over to another URL. */
  readonly secret?: string | undefined;
  /** For a webhook, a file (PEM, DER or P7B) of the CAs to trust for its certificate. Null selects the built-in CAs. */
  readonly trusted?: { readonly base64: string } | null | undefined;
}

type Destination = Pick<AlertChannel, 'target' | 'sealed'>;

const TRUST_CHARS_MAX = 12_000; // Four large certificates; they are sealed together with the URL.

export async function resolveDestination(
  deps: ServiceDeps,
  { name, kind, target, secret, trusted }: ChannelRequest,
): Promise<Destination> {
  const existing = deps.models.alertChannels.all().find((item) => item.name === name && item.kind === kind);
  if (secret !== undefined && kind !== 'webhook')
    throw new AdminRefusal('malformed', 'alerts.secretOnlyForWebhook');
  if (trusted && kind !== 'webhook') throw new AdminRefusal('malformed', 'alerts.caOnlyForWebhook');
  const changes = {
    ...(secret !== undefined && { secret }),
    ...(trusted !== undefined && { trust: readTrustedPem(trusted) }),
  };
  if (target === undefined) {
    if (existing === undefined) throw new AdminRefusal('malformed', 'alerts.addressMissing');
    if (Object.keys(changes).length === 0 || existing.sealed === null) return existing;
    return sealWebhook(deps, { ...(await decryptWebhook(deps, existing.sealed)), ...changes }, existing);
  }
  if (kind === 'webhook') return sealWebhook(deps, { url: target, secret: null, ...changes }, existing);
  if (kind === 'syslog') {
    // Unix sockets can be configured only by someone who can edit the host's files.
    if ((parseSyslogAddress(target)?.transport ?? 'unix') !== 'unix') return { target, sealed: null };
    throw new AdminRefusal('malformed', 'alerts.invalidSyslogServer');
  }
  const parsed = parseMailbox(target);
  if (!parsed.ok) throw new AdminRefusal('malformed', 'input.notAddress');
  if (deps.models.users.findDomain(parsed.address.text) !== null)
    return { target: parsed.address.text, sealed: null };
  throw new AdminRefusal('not-allowed', 'alerts.externalAddress');
}

function readTrustedPem(file: { readonly base64: string } | null): string | undefined {
  if (file === null) return undefined;
  const certificates = readCertificateFile(Buffer.from(file.base64, 'base64'));
  if (certificates.length === 0) throw new AdminRefusal('malformed', 'input.noCertificate');
  const pem = certificates.map(({ der }) => new X509Certificate(der).toString()).join('');
  if (pem.length <= TRUST_CHARS_MAX) return pem;
  throw new AdminRefusal('malformed', 'alerts.tooManyCertificates');
}

async function sealWebhook(
  deps: ServiceDeps,
  webhook: Webhook,
  existing: AlertChannel | undefined,
): Promise<Destination> {
  const url = URL.parse(webhook.url);
  if (
    url === null ||
    !['http:', 'https:'].includes(url.protocol) ||
    url.username !== '' ||
    url.password !== ''
  )
    throw new AdminRefusal('malformed', 'alerts.invalidWebhookUrl');
  const text = JSON.stringify(webhook);
  // Sealing the same value again would look like a change.
  const before = existing?.sealed ? await decryptWebhook(deps, existing.sealed).catch(() => null) : null;
  if (existing && JSON.stringify(before) === text) return existing;
  return { target: url.origin, sealed: await sealPassword(deps.keys, text) };
}
