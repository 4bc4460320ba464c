/**
 * Sends alert notifications to a channel: as a queued email, as a signed webhook request through `fetch`, or to a syslog server.
 *
 * Errors: rejects with a message for the operator, which contains neither the secret nor the path of a webhook.
 * See:    https://www.standardwebhooks.com for the three header fields.
 */
import { createHash, createHmac } from 'node:crypto';
import type { AlertChannel } from '#domain/admin/operators/alert-channels.ts';
import { unsealPassword } from '#node/admin/server/api/server-passwords.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { parseSyslogAddress } from '#node/platform/config/syslog-address.ts';
import { findErrorInBody } from '#node/platform/fetch/error-body.ts';
import type { FetchPort } from '#node/platform/fetch/port.ts';
import { isUnknownCa } from '#node/platform/fetch/trust-options.ts';
import { openSyslog } from '#node/platform/syslog/syslog-connection.ts';
import { type EmailDeps, sendAlertEmail } from './alert-emails.ts';
import { type AlertMessage, formatAlertBody, formatSubject } from './alert-messages.ts';

const WEBHOOK_LIMITS = { timeoutMs: 10_000, bytesMax: 1024 * 1024 };
const BASE64_SECRET_PREFIX = 'whsec_';
const SYSLOG_SEVERITIES = { red: 2, amber: 4, notice: 5 } as const; // Critical, warning, notice.

export interface SenderDeps extends EmailDeps, Pick<ServiceDeps, 'keys'> {
  readonly fetch: Pick<FetchPort, 'post'>;
}

export interface Webhook {
  readonly url: string;
  /** Null: requests are not signed. */
  readonly secret: string | null;
  /** PEM: the CAs that the server's certificate must be from. Absent: the built-in ones. */
  readonly trust?: string | undefined;
}

export async function decryptWebhook({ keys }: Pick<ServiceDeps, 'keys'>, token: string): Promise<Webhook> {
  return JSON.parse(await unsealPassword(keys, token)) as Webhook;
}

/** Why the channel cannot be used, or null. Alert emails are unencrypted, so they go to internal domains only. */
export function channelProblem({ models }: SenderDeps, { kind, target }: AlertChannel): string | null {
  if (kind !== 'mail' || models.users.findDomain(target) !== null) return null;
  return `the mail domain of ${target} was removed; add it again or change the channel's address`;
}

export function createAlertSenders(deps: SenderDeps) {
  const decryptedWebhooks = new Map<string, Webhook>();
  async function getWebhook(token: string): Promise<Webhook> {
    const webhook = decryptedWebhooks.get(token) ?? (await decryptWebhook(deps, token));
    decryptedWebhooks.set(token, webhook);
    return webhook;
  }
  return {
    /** Decrypts the webhook secrets in advance, so that a failure of the `keys` process can be reported too. Never rejects. */
    async prepare(channels: readonly AlertChannel[]): Promise<void> {
      const tokens = channels.flatMap(({ sealed }) => sealed ?? []);
      for (const token of decryptedWebhooks.keys())
        if (!tokens.includes(token)) decryptedWebhooks.delete(token);
      await Promise.allSettled(tokens.map(getWebhook));
    },
    async send({ kind, target, sealed }: AlertChannel, messages: readonly AlertMessage[]): Promise<void> {
      if (kind === 'webhook') return postWebhook(deps, await getWebhook(sealed ?? ''), messages);
      if (kind === 'syslog') return sendToSyslog(deps, target, messages);
      return sendAlertEmail(deps, {
        to: target,
        subject: formatSubject(messages),
        lines: formatAlertBody(messages, deps.settings),
      });
    },
  };
}

async function postWebhook(
  { fetch, nowMs, settings }: SenderDeps,
  { url, secret, trust }: Webhook,
  alerts: readonly AlertMessage[],
): Promise<void> {
  const body = Buffer.from(
    JSON.stringify({ text: formatAlertBody(alerts, settings).join('\n').trimEnd(), alarms: alerts }),
  );
  const timestamp = String(Math.floor(nowMs() / 1000));
  // A retry keeps its ID. A reminder repeats the previous body but needs a new ID.
  const idSalt = alerts.some(({ event }) => event === 'reminder') ? timestamp : '';
  const id = `msg_${createHash('sha256').update(body).update(idSalt).digest('hex').slice(0, 32)}`;
  const headers = {
    'content-type': 'application/json',
    'webhook-id': id,
    'webhook-timestamp': timestamp,
    ...(secret !== null && { 'webhook-signature': signPayload(secret, `${id}.${timestamp}.`, body) }),
  };
  const result = await fetch.post({ url, body, headers, trust, ...WEBHOOK_LIMITS });
  if (result.kind === 'ok') {
    const error = findErrorInBody(result.bytes);
    if (error !== null) throw new Error(error);
    return;
  }
  if (isUnknownCa(result.code))
    throw new Error(`${result.detail}; if it is from your own CA, name that CA (--trust)`);
  const hint =
    result.kind === 'refused' ? '; a server on a private network must be listed in fetch.allowPrivate' : '';
  throw new Error(`${result.detail}${hint}`);
}

function signPayload(secret: string, prefix: string, body: Buffer): string {
  const key = secret.startsWith(BASE64_SECRET_PREFIX)
    ? Buffer.from(secret.slice(BASE64_SECRET_PREFIX.length), 'base64')
    : secret;
  return `v1,${createHmac('sha256', key).update(prefix).update(body).digest('base64')}`;
}

async function sendToSyslog(
  { settings, nowMs }: SenderDeps,
  target: string,
  messages: readonly AlertMessage[],
): Promise<void> {
  const address = parseSyslogAddress(target);
  if (address === null) throw new Error(`${target} is not a valid syslog address`);
  const connection = await openSyslog(address, settings);
  try {
    await connection.send(
      messages.map((message) => ({
        severity: SYSLOG_SEVERITIES[['ended', 'test'].includes(message.event) ? 'notice' : message.severity],
        atMs: nowMs(),
        kind: 'alarm',
        text: JSON.stringify(message),
      })),
    );
    await connection.end();
  } finally {
    connection.destroy();
  }
}
