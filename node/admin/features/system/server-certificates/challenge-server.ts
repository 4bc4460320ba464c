/**
 * Answers ACME HTTP challenges (RFC 8555 §8.3) on every gateway, because a name may lead to any of them.
 *
 * A port is open only while an order is in progress, and serves nothing else. If `publish.httpPort` or `web.crl` holds
 * the port, that listener answers instead.
 */

import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type Server } from 'node:http';
import { z } from 'zod';
import type { AcmeOrderConfig } from '#domain/admin/system/shared-certificates.ts';
import { MINUTE_MS } from '#domain/kernel/time-units.ts';
import type { PeerProxyClient } from '#node/cluster/peer/peer-proxy-client.ts';
import { definePeerRequest, peerHandler, sendRequest } from '#node/cluster/requests/gateway-requests.ts';
import type { OtherGateways } from '#node/cluster/requests/other-gateways.ts';
import { CHALLENGE_PATH } from '#node/partners/key-server/serve-challenges.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import { isWildcard } from '#node/platform/config/wildcard-address.ts';

const CONNECTIONS_MAX = 100; // A CA validates from a handful of locations.
const REQUEST_TIMEOUT_MS = 10_000;
const ABANDONED_AFTER_MS = 5 * MINUTE_MS; // The ordering gateway may die. It waits two minutes for a challenge.

const requestSchema = z.object({
  id: z.string(),
  port: z.number().int().min(1).max(65_535),
  address: z.union([z.ipv4(), z.ipv6()]).nullable(),
  /** All key authorisations of the order so far. Null ends it. */
  answers: z.array(z.string()).nullable(),
});
type ChallengeRequest = z.infer<typeof requestSchema>;
const ACME_CHALLENGES = definePeerRequest(
  'acme-challenges',
  requestSchema,
  z.object({ problem: z.string() }),
);

export interface ChallengeDeps {
  readonly settings: Settings;
  readonly gateways: Pick<OtherGateways, 'queryAll'>;
  readonly peerProxy: Pick<PeerProxyClient, 'adminRequest'>;
}

/** The challenges of one order. */
export interface Challenges {
  /** Where the CA's requests must arrive, if not at a gateway. */
  readonly responder?: string;
  /** Resolves once every reachable gateway serves the key authorisation. */
  add(keyAuthorization: string): Promise<void>;
  /** Why some gateways do not serve the challenges. */
  problems(): readonly string[];
  close(): Promise<void>;
}

export type OpenChallenges = (
  terms: Pick<AcmeOrderConfig, 'challengePort' | 'challengeAddress'>,
) => Promise<Challenges>;

/** Whether a listener of ours that answers challenges has this port. A null `host` stands for all addresses. */
function isPortServed({ web, publish }: Settings, port: number, host: string | null): boolean {
  return [web.crl, publish && { address: publish.address, port: publish.httpPort }].some(
    (listener) =>
      listener?.port === port &&
      (listener.address === host || [listener.address, host ?? ''].some(isWildcard)),
  );
}

/** This gateway's ports. Orders that run at the same time share them. */
class LocalChallenges {
  readonly #settings: Settings;
  readonly #orders = new Map<
    string,
    { endpoint: string; answers: readonly string[]; timer: NodeJS.Timeout }
  >();
  /** By endpoint. */
  readonly #servers = new Map<string, Promise<Server>>();

  constructor(settings: Settings) {
    this.#settings = settings;
  }

  /** Returns the problem, or an empty string. */
  async serve({ id, answers, port, address }: ChallengeRequest): Promise<string> {
    if (answers === null) return this.#endOrder(id).then(() => '');
    const host = this.#settings.acme?.address ?? address;
    const endpoint = `${host} ${port}`;
    clearTimeout(this.#orders.get(id)?.timer);
    const timer = setTimeout(() => void this.#endOrder(id), ABANDONED_AFTER_MS).unref();
    this.#orders.set(id, { endpoint, answers, timer });
    if (isPortServed(this.#settings, port, host)) return '';
    if (!this.#servers.has(endpoint)) this.#servers.set(endpoint, this.#listen(port, host));
    try {
      await this.#servers.get(endpoint);
      return '';
    } catch (error) {
      await this.#endOrder(id);
      const { code } = error as NodeJS.ErrnoException;
      if (code === 'EADDRNOTAVAIL') return `the challenge address ${host} is not on this machine`;
      return `port ${port} cannot be opened for the challenge (${code}): free it, or forward port 80 to another one`;
    }
  }

  findKeyAuthorization(token: string): string | undefined {
    return [...this.#orders.values()]
      .flatMap(({ answers }) => answers)
      .find((answer) => answer.split('.')[0] === token);
  }

  async stop(): Promise<void> {
    await Promise.all([...this.#orders.keys()].map((id) => this.#endOrder(id)));
  }

  async #listen(port: number, host: string | null): Promise<Server> {
    const server = createServer({ requestTimeout: REQUEST_TIMEOUT_MS }, ({ url }, response) => {
      const keyAuthorization = url?.startsWith(CHALLENGE_PATH)
        ? this.findKeyAuthorization(url.slice(CHALLENGE_PATH.length))
        : undefined;
      response
        .writeHead(keyAuthorization ? 200 : 404, { 'content-type': 'text/plain', connection: 'close' })
        .end(keyAuthorization);
    });
    server.maxConnections = CONNECTIONS_MAX;
    await once(server.listen({ port, ...(host !== null && { host }) }), 'listening');
    return server;
  }

  async #endOrder(id: string): Promise<void> {
    const order = this.#orders.get(id);
    if (!order) return;
    clearTimeout(order.timer);
    this.#orders.delete(id);
    if ([...this.#orders.values()].some(({ endpoint }) => endpoint === order.endpoint)) return;
    const server = this.#servers.get(order.endpoint);
    this.#servers.delete(order.endpoint);
    (await server?.catch(() => null))?.close().closeAllConnections();
  }
}

export function createChallengeServer({ settings, gateways, peerProxy }: ChallengeDeps) {
  const local = new LocalChallenges(settings);

  /** One entry for each gateway: its problem, or an empty string. */
  async function broadcast(request: ChallengeRequest): Promise<string[]> {
    const localProblem = await local.serve(request);
    const responses = await gateways.queryAll((node) =>
      sendRequest(peerProxy, node, ACME_CHALLENGES, request),
    );
    const remote = responses.map(({ name, response }) => {
      const problem = response?.problem ?? 'no response';
      return problem && `${name}: ${problem}`;
    });
    return [
      localProblem && responses.length > 0 ? `${settings.node}: ${localProblem}` : localProblem,
      ...remote,
    ];
  }

  /** A gateway that cannot serve the challenges does not stop the order, since the name may not lead to it. Rejects if none can. */
  const open: OpenChallenges = async ({ challengePort: port, challengeAddress: address }) => {
    const request = { id: randomUUID(), port, address };
    const keyAuthorizations: string[] = [];
    let results = await broadcast({ ...request, answers: keyAuthorizations });
    if (!results.includes('')) throw new Error(results.join('; '));
    return {
      async add(keyAuthorization) {
        keyAuthorizations.push(keyAuthorization);
        results = await broadcast({ ...request, answers: keyAuthorizations });
      },
      problems: () => results.filter(Boolean),
      async close() {
        await broadcast({ ...request, answers: null });
      },
    };
  };

  return {
    open,
    peerHandler: peerHandler(ACME_CHALLENGES, async (request) => ({ problem: await local.serve(request) })),
    keyAuthorization: async ({ token }: { token: string }) => local.findKeyAuthorization(token) ?? null,
    stop: () => local.stop(),
  };
}
