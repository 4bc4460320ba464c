/**
 * Reads cloud mail servers from the read model and changes them through their decider. Secrets are encrypted by `keys`.
 * The cloud service's mail flow rules put these secrets in a message header, or expect them there. Events and
 * the API call them "words".
 */

import { createHash, randomInt } from 'node:crypto';
import { cloudKey } from '#domain/admin/system/shared-certificates.ts';
import {
  type CloudServerCommand,
  type CloudTest,
  type CloudToken,
  cloudServerDecider,
  cloudServerStream,
  findReturnBlocker,
  mayUseCertificateNames,
  TOKEN_USES,
  type TokenUse,
} from '#domain/mail/cloud/cloud-server.ts';
import type { CloudSettings } from '#domain/mail/cloud/cloud-settings.ts';
import { toSharedAcmeRow } from '#node/admin/features/system/server-certificates/acme-terms.ts';
import type { AcmeRow } from '#node/admin/features/system/server-certificates/server-certificates-types.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { sealPassword, unsealPassword } from '#node/admin/server/api/server-passwords.ts';
import { perform, type ServiceDeps, type WithOptionalTime } from '#node/admin/server/api/service-deps.ts';
import { throwRefusal } from '#node/admin/server/api/to-refusal.ts';
import type { QueryGateways } from '#node/history/traces/queries/cluster-traces.ts';
import type { NamedCloudServer } from '#projections/cloud-servers.ts';
import { createCertificateOrders } from './certificate-orders.ts';
import { createCloudTests, requireCloudServer } from './cloud-tests.ts';
import { readIdentity } from './read-identity.ts';

export interface CloudServerRow {
  readonly name: string;
  /** The password of `user` is omitted. */
  readonly settings: CloudSettings;
  /** The certificate that the gateway presents to this cloud service; null if there is none yet. */
  readonly certificate: { readonly names: readonly string[]; readonly notAfterMs: number } | null;
  /** The ACME order that renews the certificate; null if there is none. */
  readonly acme: AcmeRow | null;
  /** When each test last passed. */
  readonly passed: Readonly<Partial<Record<CloudTest, number>>>;
  /** Whether processed mail is returned to this cloud service. */
  readonly returns: boolean;
  /** Why returning mail cannot be enabled now; null if it can. */
  readonly whyNoReturn: 'no-certificate' | 'not-tested' | null;
  /** Secrets whose previous value is still accepted. */
  readonly oldWords: readonly TokenUse[];
}

/** Lower-case letters and digits only, because Exchange Online matches whole words and ignores case. */
const SECRET_ALPHABET = 'abcdefghijklmnopqrstuvwxyz0123456789';
const SECRET_CHARS = 32; // 165 bits.

export type CloudService = ReturnType<typeof createCloudService>;

export function createCloudService(deps: ServiceDeps, queryGateways: QueryGateways) {
  const { models, keys, nowMs } = deps;
  const orders = createCertificateOrders(deps);

  const sealSecret = (secret: string): Promise<string> => sealPassword(keys, secret).catch(throwRefusal);

  async function generateSecret(): Promise<CloudToken> {
    const randomCharacter = () => SECRET_ALPHABET[randomInt(SECRET_ALPHABET.length)];
    const secret = Array.from({ length: SECRET_CHARS }, randomCharacter).join('');
    return {
      digest: createHash('sha256').update(secret).digest('base64url'),
      sealed: await sealSecret(secret),
    };
  }

  /** A stored password is never sent to a server other than the one it was entered for. */
  async function withSealedPassword(
    settings: CloudSettings,
    previous: CloudSettings | null,
  ): Promise<CloudSettings> {
    const { user, relayHost } = settings;
    if (user === null) return settings;
    if (user.password !== '')
      return { ...settings, user: { ...user, password: await sealSecret(user.password) } };
    if (previous?.user?.name === user.name && previous.relayHost === relayHost)
      return { ...settings, user: previous.user };
    throw new AdminRefusal('not-allowed', 'input.passwordMissing');
  }

  const runCommand = async (
    name: string,
    command: WithOptionalTime<CloudServerCommand>,
    actor: Actor,
  ): Promise<void> => {
    await perform(deps, cloudServerDecider, cloudServerStream(name), command, actor);
  };

  return {
    ...createCloudTests(deps, queryGateways),
    list: async (): Promise<readonly CloudServerRow[]> =>
      models.cloudServers
        .all()
        .map((server) => toCloudServerRow(server, toSharedAcmeRow(models, cloudKey(server.name), nowMs()))),
    /** The password of `user` is in plaintext. In `change`, an empty password keeps the current one. */
    async add({ name, settings }: { name: string; settings: CloudSettings }, actor: Actor) {
      const entries = TOKEN_USES.map(async (use) => [use, await generateSecret()] as const);
      const secrets = Object.fromEntries(await Promise.all(entries)) as Record<TokenUse, CloudToken>;
      const sealedSettings = await withSealedPassword(settings, null);
      await runCommand(
        name,
        { type: 'AddCloudServer', name, settings: sealedSettings, words: secrets },
        actor,
      );
    },
    async change({ name, settings }: { name: string; settings: CloudSettings }, actor: Actor) {
      const sealedSettings = await withSealedPassword(settings, requireCloudServer(models, name).settings);
      await runCommand(name, { type: 'ChangeCloudServer', settings: sealedSettings }, actor);
    },
    async remove({ name }: { name: string }, actor: Actor) {
      await orders.discard(name, actor);
      await runCommand(name, { type: 'RemoveCloudServer' }, actor);
    },
    /** The previous secret stays valid until it is dropped, which leaves time to update the rules in the cloud service. */
    rotateSecret: async ({ name, use }: { name: string; use: TokenUse }, actor: Actor) =>
      runCommand(name, { type: 'RotateCloudToken', use, word: await generateSecret() }, actor),
    dropOldSecret: ({ name, use }: { name: string; use: TokenUse }, actor: Actor) =>
      runCommand(name, { type: 'DropOldCloudToken', use }, actor),
    /** `pem`: certificate, chain and private key. Ends the renewal by ACME. */
    async setCertificate({ name, pem }: { name: string; pem: string }, actor: Actor) {
      const identity = readIdentity(pem);
      const certificate = { ...identity, key: await sealSecret(identity.key) };
      // An upload that is about to be refused must not end the renewal.
      if (mayUseCertificateNames(requireCloudServer(models, name), identity.names))
        await orders.discard(name, actor);
      await runCommand(name, { type: 'SetCloudCertificate', certificate }, actor);
    },
    orderCertificate: orders.order,
    stopOrdering: orders.stop,
    setReturnRoute: ({ name, on }: { name: string; on: boolean }, actor: Actor) =>
      runCommand(name, { type: 'SetCloudReturnEnabled', on }, actor),
    /** The current secrets, in plaintext. */
    async getSecrets({ name }: { name: string }): Promise<Readonly<Record<TokenUse, string>>> {
      const { words } = requireCloudServer(models, name);
      const entries = TOKEN_USES.map(async (use) => {
        const secret = words[use]?.now;
        return [use, secret ? await unsealPassword(keys, secret.sealed).catch(throwRefusal) : ''] as const;
      });
      return Object.fromEntries(await Promise.all(entries)) as Record<TokenUse, string>;
    },
  };
}

function toCloudServerRow(server: NamedCloudServer, acme: AcmeRow | null): CloudServerRow {
  const { name, settings, certificate, passed, returns, words } = server;
  const { user } = settings;
  return {
    name,
    settings: { ...settings, user: user && { ...user, password: '' } },
    certificate: certificate && { names: certificate.names, notAfterMs: certificate.notAfterMs },
    acme,
    passed,
    returns,
    whyNoReturn: findReturnBlocker(server),
    oldWords: TOKEN_USES.filter((use) => words[use]?.before),
  };
}
