/** Mail servers in clouds for the admin server: from the read model; changes by their decider, secrets by way of `keys`. */
import { createHash, createPrivateKey, randomInt, X509Certificate } from 'node:crypto';
import {
  type CloudServerCommand,
  type CloudTest,
  type CloudWord,
  cloudServerDecider,
  cloudServerStream,
  returnBlocker,
  WORD_USES,
  type WordUse,
} from '#domain/mail/cloud/cloud-server.ts';
import type { CloudSettings } from '#domain/mail/cloud/cloud-settings.ts';
import { hintOf } from '#domain/mail/cloud-setup/reply-hints.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { perform, type ServiceDeps, throwRefusal } from '#node/admin/server/api/service-deps.ts';
import type { NamedCloudServer } from '#projections/cloud-servers.ts';
import type { BounceAnswer, BounceTestRequest, CloudTests } from './cloud-tests.ts';

const CERTIFICATE = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g;

export interface TlsIdentityFile {
  /** PEM, the gateway's own first. */
  readonly certificate: string;
  readonly key: string;
  readonly names: readonly string[];
  readonly notAfterMs: number;
}

/** What a file with a certificate and its private key holds, for TLS connections in which the gateway shows who it is. */
function readIdentity(pem: string): TlsIdentityFile {
  const found = pem.match(CERTIFICATE) ?? [];
  try {
    const key = createPrivateKey(pem.replace(CERTIFICATE, ''));
    const certificates = found.map((item) => new X509Certificate(item));
    const own = certificates.find((item) => item.checkPrivateKey(key));
    if (!own) throw new Error('the certificate and the key do not match');
    const chain = [own, ...certificates.filter((item) => item !== own)];
    return {
      certificate: chain.map(String).join(''),
      key: key.export({ format: 'pem', type: 'pkcs8' }).toString(),
      names: namesOf(own),
      notAfterMs: own.validToDate.getTime(),
    };
  } catch {
    throw new AdminRefusal(
      'malformed',
      'The file must contain a certificate and its unencrypted private key in PEM format.',
    );
  }
}

/** DNS names; a certificate of today has them nowhere else (RFC 9525 §2). */
const namesOf = ({ subjectAltName = '' }: X509Certificate): string[] =>
  [...subjectAltName.matchAll(/(?:^|, )DNS:([^,"]+)/g)].map(([, name]) => (name as string).toLowerCase());

export interface CloudServerRow {
  readonly name: string;
  /** The password of `user` is left out. */
  readonly settings: CloudSettings;
  /** What the gateway shows this cloud; null: nothing yet. */
  readonly certificate: { readonly names: readonly string[]; readonly notAfterMs: number } | null;
  /** When each test was passed last. */
  readonly passed: Readonly<Partial<Record<CloudTest, number>>>;
  /** Mail is given back to it. */
  readonly returns: boolean;
  /** Why it could not be now; null: it could. */
  readonly whyNoReturn: 'no-certificate' | 'not-tested' | null;
  /** Secret words of which the one before still counts. */
  readonly oldWords: readonly WordUse[];
}

/** Of one kind of letter, and without signs: Exchange Online compares whole words, whatever their case. */
const LETTERS = 'abcdefghijklmnopqrstuvwxyz0123456789';
const WORD_CHARS = 32; // 165 bits.

export type CloudService = ReturnType<typeof cloudService>;

export function cloudService(deps: ServiceDeps, tests: CloudTests) {
  const { models, keys } = deps;

  const known = (name: string): NamedCloudServer => {
    const found = models.cloudServers.get(name);
    if (!found) throw new AdminRefusal('unknown', 'There is no cloud mail server with this name.');
    return found;
  };
  const sealed = (secret: string): Promise<string> =>
    keys.sealToken({ purpose: 'server-password', data: Buffer.from(secret, 'utf8') }).catch(throwRefusal);
  const opened = async (token: string): Promise<string> => {
    const data = await keys.openToken({ purpose: 'server-password', token }).catch(throwRefusal);
    return Buffer.from(data).toString('utf8');
  };

  async function newWord(): Promise<CloudWord> {
    const word = Array.from({ length: WORD_CHARS }, () => LETTERS[randomInt(LETTERS.length)]).join('');
    return { digest: createHash('sha256').update(word).digest('base64url'), sealed: await sealed(word) };
  }

  /** A password is never sent to another server than the one that it was typed for. */
  async function withPassword(settings: CloudSettings, before: CloudSettings | null): Promise<CloudSettings> {
    const { user, relayHost } = settings;
    if (user === null) return settings;
    if (user.password !== '')
      return { ...settings, user: { ...user, password: await sealed(user.password) } };
    if (before?.user?.name === user.name && before.relayHost === relayHost)
      return { ...settings, user: before.user };
    throw new AdminRefusal('not-allowed', "Enter this user's password as well.");
  }

  const send = async (name: string, command: CloudServerCommand, by: Actor): Promise<void> => {
    await perform(deps, cloudServerDecider, cloudServerStream(name), command, by);
  };

  return {
    /** Whether a mail has come that was proven to be from this customer; recorded when it has. */
    checkArrival: tests.checkArrival,
    /** Sends a report without a sender over the way back; recorded when the cloud takes it. */
    async sendBounce(request: BounceTestRequest, by: Actor): Promise<BounceAnswer> {
      const result = await tests.sendBounce(request, by);
      return result.taken ? result : { ...result, hint: hintOf(result.answer) };
    },
    list: async (): Promise<readonly CloudServerRow[]> => models.cloudServers.all().map(rowOf),
    /** The password of `user` in clear; with `change`, an empty one leaves it as it is. */
    async add({ name, settings }: { name: string; settings: CloudSettings }, by: Actor) {
      const entries = WORD_USES.map(async (use) => [use, await newWord()] as const);
      const words = Object.fromEntries(await Promise.all(entries)) as Record<WordUse, CloudWord>;
      const whole = await withPassword(settings, null);
      await send(name, { type: 'AddCloudServer', name, settings: whole, words, at: by.atMs }, by);
    },
    async change({ name, settings }: { name: string; settings: CloudSettings }, by: Actor) {
      const whole = await withPassword(settings, known(name).settings);
      await send(name, { type: 'ChangeCloudServer', settings: whole, at: by.atMs }, by);
    },
    remove: ({ name }: { name: string }, by: Actor) =>
      send(name, { type: 'RemoveCloudServer', at: by.atMs }, by),
    /** The word before counts until it is dropped, so that the rules in the cloud can follow. */
    changeWord: async ({ name, use }: { name: string; use: WordUse }, by: Actor) =>
      send(name, { type: 'ChangeCloudWord', use, word: await newWord(), at: by.atMs }, by),
    dropOldWord: ({ name, use }: { name: string; use: WordUse }, by: Actor) =>
      send(name, { type: 'DropOldCloudWord', use, at: by.atMs }, by),
    /** `pem`: certificate, chain and private key. */
    async setCertificate({ name, pem }: { name: string; pem: string }, by: Actor) {
      const identity = readIdentity(pem);
      const certificate = { ...identity, key: await sealed(identity.key) };
      await send(name, { type: 'SetCloudCertificate', certificate, at: by.atMs }, by);
    },
    switchReturn: ({ name, on }: { name: string; on: boolean }, by: Actor) =>
      send(name, { type: 'SwitchCloudReturn', on, at: by.atMs }, by),
    /** In clear; the newest of each. */
    async words({ name }: { name: string }): Promise<Readonly<Record<WordUse, string>>> {
      const { words } = known(name);
      const entries = WORD_USES.map(async (use) => {
        const word = words[use]?.now;
        return [use, word ? await opened(word.sealed) : ''] as const;
      });
      return Object.fromEntries(await Promise.all(entries)) as Record<WordUse, string>;
    },
  };
}

function rowOf(server: NamedCloudServer): CloudServerRow {
  const { name, settings, certificate, passed, returns, words } = server;
  const { user } = settings;
  return {
    name,
    settings: { ...settings, user: user && { ...user, password: '' } },
    certificate: certificate && { names: certificate.names, notAfterMs: certificate.notAfterMs },
    passed,
    returns,
    whyNoReturn: returnBlocker(server),
    oldWords: WORD_USES.filter((use) => words[use]?.before),
  };
}
