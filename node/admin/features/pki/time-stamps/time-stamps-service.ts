/** Reads time stamp servers from the read models and changes them through their decider. Passwords are encrypted by `keys`. */

import { randomBytes } from 'node:crypto';
import { fromBase64Url, toBase64Url } from '#domain/kernel/canonical-json.ts';
import {
  TIME_STAMP_STREAM,
  type TimeStampServer,
  timeStampDecider,
} from '#domain/pki/certificates/time-stamp-servers.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { sealPassword } from '#node/admin/server/api/server-passwords.ts';
import { perform, type ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { throwRefusal } from '#node/admin/server/api/to-refusal.ts';
import { readCertificateFile } from '#node/formats/crypto/key-file.ts';
import { readCertificate } from '#node/formats/crypto/x509/certificate.ts';
import { formatDn } from '#node/formats/crypto/x509/distinguished-name.ts';
import { requestTimeStamp } from '#node/pki/time-stamps/time-stamp-client.ts';
import type { CertificateValidator } from '#node/pki/validation/port.ts';
import type { FetchPort } from '#node/platform/fetch/port.ts';

export interface TimeStampServerRow {
  readonly url: string;
  readonly user: string | null;
  readonly policy: string | null;
  /** Certificates trusted for time stamps, in addition to those under a trust anchor. */
  readonly trusted: readonly {
    readonly name: string;
    /** SHA-256, hex. */
    readonly fingerprint: string;
    readonly notAfterMs: number;
  }[];
}

/** An absent field is unchanged; null clears it. */
export interface TimeStampServerChange {
  readonly url: string;
  readonly user?: string | null | undefined;
  readonly password?: string | undefined;
  readonly policy?: string | null | undefined;
  /** A file of certificates: PEM, DER or P7B. */
  readonly trusted?: { readonly base64: string } | null | undefined;
}

/** `authority` names the time stamp authority; `why` is the reason for a failure. */
export type TimeStampTestResult =
  | { readonly ok: true; readonly atMs: number; readonly authority: string; readonly tookMs: number }
  | { readonly ok: false; readonly why: string };

interface Deps extends ServiceDeps {
  readonly fetch: Pick<FetchPort, 'exchange'>;
  readonly validator: CertificateValidator;
}

export function timeStampsService(deps: Deps) {
  const { models, keys } = deps;
  const findServer = (url: string): TimeStampServer | null =>
    models.timeStamps.servers.find((server) => server.url === url) ?? null;

  /** Absent fields are unchanged. A user name requires a password. */
  async function buildUser(
    { user, password }: TimeStampServerChange,
    existing: TimeStampServer['user'],
  ): Promise<TimeStampServer['user']> {
    const name = user === undefined ? (existing?.name ?? null) : user;
    if (name === null) return null;
    if (password === undefined) {
      if (existing?.name === name) return existing;
      throw new AdminRefusal('not-allowed', 'input.passwordMissing');
    }
    return { name, password: await sealPassword(keys, password).catch(throwRefusal) };
  }

  return {
    /** In the order in which they are tried. */
    servers: async (): Promise<readonly TimeStampServerRow[]> => models.timeStamps.servers.map(toRow),
    async set(change: TimeStampServerChange, actor: Actor) {
      const url = normaliseUrl(change.url);
      const existing = findServer(url);
      const command = {
        type: 'SetTimeStampServer',
        url,
        user: await buildUser(change, existing?.user ?? null),
        policy: change.policy === undefined ? (existing?.policy ?? null) : change.policy,
        trusted:
          change.trusted === undefined ? (existing?.trusted ?? []) : readTrustedCertificates(change.trusted),
      } as const;
      await perform(deps, timeStampDecider, TIME_STAMP_STREAM, command, actor);
    },
    async remove({ url }: { url: string }, actor: Actor) {
      await perform(deps, timeStampDecider, TIME_STAMP_STREAM, { type: 'RemoveTimeStampServer', url }, actor);
    },
    /** Requests a time stamp from a configured server, as for a message, and discards it. */
    async testServer({ url }: { url: string }): Promise<TimeStampTestResult> {
      const server = findServer(url);
      if (!server) throw new AdminRefusal('unknown', 'timeStamps.noServer');
      const startedMs = performance.now();
      const result = await requestTimeStamp(deps, server, randomBytes(32)).catch(throwRefusal);
      if (result.kind === 'failed') return { ok: false, why: result.reason };
      const { atMs, authority } = result;
      return { ok: true, atMs, authority, tookMs: Math.round(performance.now() - startedMs) };
    },
  };
}

/** Normalises the URL, so that a server cannot be listed twice. */
function normaliseUrl(text: string): string {
  const parsed = URL.parse(text.trim());
  if (parsed && /^https?:$/.test(parsed.protocol) && !parsed.username && !parsed.password) return parsed.href;
  throw new AdminRefusal('malformed', 'timeStamps.invalidUrl');
}

function readTrustedCertificates(file: TimeStampServerChange['trusted']): string[] {
  if (!file) return [];
  const certificates = readCertificateFile(Buffer.from(file.base64, 'base64'));
  if (certificates.length > 0) return certificates.map(({ der }) => toBase64Url(der));
  throw new AdminRefusal('malformed', 'input.noCertificate');
}

function toRow({ url, user, policy, trusted }: TimeStampServer): TimeStampServerRow {
  const certificates = trusted.map((der) => readCertificate(fromBase64Url(der)));
  return {
    url,
    user: user?.name ?? null,
    policy,
    trusted: certificates.map(({ subject, sha256, notAfterMs }) => {
      return { name: formatDn(subject), fingerprint: sha256, notAfterMs };
    }),
  };
}
