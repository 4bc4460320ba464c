/** Webmail for the management: from the read model; changes by the deciders. */

import { AdminRefusal, type Actor } from '#node/admin/server/api/admin-request.ts';
import { WEBMAIL_POLICY_STREAM, type WebmailPolicy, webmailPolicyDecider } from '#domain/partners/webmail/webmail-policy.ts';
import { accountMethods, type WebmailDeps } from './accounts.ts';
import { makeTlsIdentity } from '#node/pki/tls/make-identity.ts';
import { parsePairingToken } from '#node/partners/webmail/protocol/pairing-token.ts';
import { perform, toRefusal } from '#node/admin/server/api/service-deps.ts';
import { readWebmailState } from '#node/storage/queue/webmail-state.ts';
import { recallMethods } from './recall.ts';
import { type WebmailServerCommand, webmailServerDecider, webmailServerStream } from '#domain/partners/webmail/webmail-server.ts';
import { type WebmailServerRow } from './webmail-types.ts';

export type WebmailService = ReturnType<typeof webmailService>;

export function webmailService(deps: WebmailDeps) {
  const { models, keys, layout } = deps;
  const sealed = (secret: string): Promise<string> =>
    keys
      .sealToken({ purpose: 'server-password', data: Buffer.from(secret, 'utf8') })
      .catch((error: Error) => {
        throw toRefusal(error);
      });
  const send = async (name: string, command: WebmailServerCommand, by: Actor): Promise<void> => {
    await perform(deps, webmailServerDecider, webmailServerStream(name), command, by);
  };
  return {
    ...accountMethods(deps),
    ...recallMethods(deps),
    async servers(): Promise<readonly WebmailServerRow[]> {
      const found = new Map(readWebmailState(layout).servers.map(({ name, ...health }) => [name, health]));
      return models.webmail.servers().map(({ name, host, port, since }) => {
        return { name, host, port, sinceMs: since, health: found.get(name) ?? null };
      });
    },
    /** `token`: as the server has shown it. */
    async addServer({ name, token: text }: { name: string; token: string }, by: Actor) {
      const token = parsePairingToken(text);
      if (!token)
        throw new AdminRefusal('malformed', 'This is not the whole token that the webmail server has shown.');
      const { host, port, fingerprint, secret } = token;
      const { certificate, key } = await makeTlsIdentity(`gateways at ${name}`, by.atMs);
      const server = {
        ...{ host, port, fingerprint, certificate },
        secret: await sealed(secret),
        key: await sealed(key),
      };
      await send(name, { type: 'AddWebmailServer', name, server, at: by.atMs }, by);
    },
    removeServer: ({ name }: { name: string }, by: Actor) =>
      send(name, { type: 'RemoveWebmailServer', at: by.atMs }, by),
    policy: async (): Promise<WebmailPolicy> => models.webmail.policy,
    async setPolicy({ policy }: { policy: WebmailPolicy }, by: Actor) {
      const command = { type: 'SetWebmailPolicy', policy, at: by.atMs } as const;
      await perform(deps, webmailPolicyDecider, WEBMAIL_POLICY_STREAM, command, by);
    },
  };
}
