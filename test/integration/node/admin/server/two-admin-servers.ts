/** Two web servers on one real event log and one real `keys` process, each with read models and an outbox of its own, as in a cluster. */

import { join } from 'node:path';
import type { Role } from '#domain/admin/operators/role.ts';
import { type CodeClaims, createCodeClaims } from '#node/admin/features/access/operators/code-claims.ts';
import { openLocalStore } from '#node/admin/features/access/operators/local-store.ts';
import { createOperatorsService } from '#node/admin/features/access/operators/operators-service.ts';
import { hashPassword } from '#node/admin/features/access/operators/password.ts';
import { createSessionOutbox } from '#node/admin/features/access/operators/session-outbox.ts';
import { catchUp, type SignInDeps } from '#node/admin/features/access/operators/sign-in-deps.ts';
import { createSignInService } from '#node/admin/features/access/operators/sign-in-service.ts';
import { tokensService } from '#node/admin/server/rest/tokens-service.ts';
import { createPeerRequestDispatcher } from '#node/cluster/requests/gateway-requests.ts';
import { dataLayout } from '#node/platform/config/layout.ts';
import type { ClusterView } from '#node/storage/ledger/cluster-port.ts';
import { subscribeReadModels } from '#node/storage/ledger/models-feed.ts';
import { ReadModels } from '#projections/read-models.ts';
import { realParts } from '#test/support/node/admin/server/real-parts.ts';
import { PASSWORD } from '#test/support/node/admin/server/running-web.ts';
import { serveServices } from '#test/support/node/admin/server/serve-services.ts';
import { webClient } from '#test/support/node/admin/server/web-client.ts';

export async function twoAdminServers(
  fetch: SignInDeps['fetch'] = { exchange: () => Promise.reject(new Error('no provider here')) },
) {
  const real = await realParts();
  const passwordHash = await hashPassword(PASSWORD);
  const clock = { nowMs: Date.now() }; // It does not advance.
  const log = { isWritable: true };
  /** While the link is cut, `a` keeps the majority and `b` sees the log up to `cutAt`. Neither need have noticed yet. */
  const link = { cutAt: null as bigint | null, isNoticed: true, healed: Promise.withResolvers<void>() };
  const offline = { untilMs: null as number | null };
  const claims = new Map<string, CodeClaims>();
  async function start(name: string) {
    const cutAt = (): bigint | null => (name === 'b' ? link.cutAt : null);
    const seemsCut = (): boolean => link.cutAt !== null && link.isNoticed;
    const isWritable = (): boolean => log.isWritable && !(name === 'b' && seemsCut());
    const { append, readStream, head, subscribe } = real.parts.ledger;
    const ledger = {
      readStream,
      append: ((...request) =>
        cutAt() === null
          ? append(...request)
          : Promise.reject(Object.assign(new Error('no majority'), { code: 'no-quorum' }))) as typeof append,
      head: async () => ({ position: cutAt() ?? (await head()).position }),
      status: async () => ({ writable: isWritable() }),
      offline: {
        status: async () => ({
          ...offline,
          active: !isWritable() && clock.nowMs < (offline.untilMs ?? 0),
          changes: 0,
        }),
      },
    };
    const follow: typeof subscribe = (from, on) =>
      subscribe(from, async ({ events, caughtUp }) => {
        const visible = events.filter(({ position }) => position <= (cutAt() ?? position));
        await on({ events: visible, caughtUp });
        if (visible.length === events.length) return;
        await Promise.race([link.healed.promise, stopped.promise]);
        await on({ events: events.slice(visible.length), caughtUp });
      });
    const stopped = Promise.withResolvers<void>();
    const models = new ReadModels();
    const feed = await subscribeReadModels({ ...real.parts.ledger, subscribe: follow }, models);
    const baseDeps = {
      ...real.parts,
      settings: { node: name },
      models,
      feed,
      ledger,
      fetch,
      nowMs: () => clock.nowMs,
    };
    const view = async () => {
      const members = ['b', 'a'].map((node) => ({
        node,
        role: 'voter',
        alive: node === name || !seemsCut(),
      }));
      return { self: name, quorum: isWritable(), members } as unknown as ClusterView;
    };
    const adminRequest = async (node: string, request: string) =>
      link.cutAt === null
        ? JSON.stringify(
            await createPeerRequestDispatcher(claims.get(node)?.peerHandlers ?? [])(JSON.parse(request)),
          )
        : null;
    const layout = dataLayout(join(baseDeps.layout.root, name));
    const codes = createCodeClaims(
      { ...baseDeps, cluster: { view }, peerProxy: { adminRequest } },
      openLocalStore(layout, baseDeps.log),
    );
    claims.set(name, codes);
    const parts = {
      ...baseDeps,
      codes,
      outbox: createSessionOutbox(baseDeps, layout),
    };
    const operators = createOperatorsService({ ...real.parts, models, feed });
    const port = createSignInService(parts, operators);
    const tokens = tokensService({ ...real.parts, models, feed, nowMs: baseDeps.nowMs });
    const web = await serveServices(real.parts, { operators, signIn: port, tokens }, parts);
    async function stop(): Promise<void> {
      await web.stop();
      await parts.outbox.stop();
      stopped.resolve();
      await feed.stop();
    }
    return { web, parts, port, operators, tokens, stop };
  }
  const all = { a: await start('a'), b: await start('b') };
  return {
    real,
    clock,
    log,
    all,
    offline,
    link,
    async cut({ isNoticed = true } = {}) {
      await catchUp(all.b.parts);
      Object.assign(link, { cutAt: all.b.parts.models.position, isNoticed, healed: Promise.withResolvers() });
    },
    heal() {
      link.cutAt = null;
      link.healed.resolve();
    },
    async restart(name: keyof typeof all) {
      await all[name].stop();
      all[name] = await start(name);
    },
    add: (id: string, role: Role = 'auditor') =>
      all.a.operators.create(
        { id, name: '', roles: [role], passwordHash, mustChange: false },
        real.asActor('cli'),
      ),
    /** A browser behind a load balancer. */
    browser() {
      const browser = {
        cookie: '',
        // biome-ignore lint/suspicious/noExplicitAny: each step says what it expects.
        async call(at: keyof typeof all, procedure: string, input?: object): Promise<any> {
          await catchUp(all[at].parts);
          const client = Object.assign(webClient(all[at].web.url), { cookie: browser.cookie });
          const { data, error, headers } = await (input
            ? client.mutate(procedure, input)
            : client.query(procedure));
          browser.cookie = headers.get('set-cookie')?.split(';')[0] ?? browser.cookie;
          return error ? (error.data.refusal ?? error.data.code) : data;
        },
        signIn: async (at: keyof typeof all, name: string, extra: object = {}): Promise<string> =>
          (await browser.call(at, 'session.signIn', { name, password: PASSWORD, ...extra })).kind,
        isIn: async (at: keyof typeof all) => (await browser.call(at, 'session.current')) !== null,
      };
      return browser;
    },
    async stop() {
      await Promise.all([all.a.stop(), all.b.stop()]);
      await real.stop();
    },
  };
}
