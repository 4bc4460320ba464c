/** Webmail for the management: from the read model; changes by the deciders. */

import { WEBMAIL_POLICY_STREAM, webmailPolicyDecider } from '#domain/partners/webmail/webmail-policy.ts';
import {
  type WebmailServerCommand,
  webmailServerDecider,
  webmailServerStream,
} from '#domain/partners/webmail/webmail-server.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { perform, toRefusal } from '#node/admin/server/api/service-deps.ts';
import { readToken } from '#node/partners/webmail/protocol/pairing-token.ts';
import { makeTlsIdentity } from '#node/pki/tls/make-identity.ts';
import { readWebmailState } from '#node/storage/queue/webmail-state.ts';
import { accountMethods, type WebmailDeps } from './accounts.ts';
import { recallMethods } from './recall.ts';
import type { WebmailService } from './webmail-types.ts';

export function webmailService(deps: WebmailDeps): WebmailService {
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
    async servers() {
      const found = new Map(readWebmailState(layout).servers.map(({ name, ...health }) => [name, health]));
      return models.webmail.servers().map(({ name, host, port, since }) => {
        return { name, host, port, sinceMs: since, health: found.get(name) ?? null };
      });
    },
    async addServer({ name, token: text }, by) {
      const token = readToken(text);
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
    removeServer: ({ name }, by) => send(name, { type: 'RemoveWebmailServer', at: by.atMs }, by),
    policy: async () => models.webmail.policy,
    async setPolicy({ policy }, by) {
      const command = { type: 'SetWebmailPolicy', policy, at: by.atMs } as const;
      await perform(deps, webmailPolicyDecider, WEBMAIL_POLICY_STREAM, command, by);
    },
  };
}
