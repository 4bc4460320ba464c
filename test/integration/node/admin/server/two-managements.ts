/** Two web servers on one real log and one real `keys`, each with read models and an outbox of its own, as in a cluster. */
import { join } from 'node:path';
import type { Role } from '#domain/admin/operators/role.ts';
import { operatorsService } from '#node/admin/features/access/operators/operators-service.ts';
import { hashPassword } from '#node/admin/features/access/operators/password.ts';
import { outboxFile, sessionOutbox } from '#node/admin/features/access/operators/session-outbox.ts';
import { catchUp } from '#node/admin/features/access/operators/sign-in-deps.ts';
import { signInService } from '#node/admin/features/access/operators/sign-in-service.ts';
import { layoutOf } from '#node/platform/config/layout.ts';
import { feedModels } from '#node/storage/ledger/models-feed.ts';
import { ReadModels } from '#projections/read-models.ts';
import { realParts } from '../../../../support/node/admin/server/real-parts.ts';
import { PASSWORD, runningWeb } from '../../../../support/node/admin/server/running-web.ts';
import { webClient } from '../../../../support/node/admin/server/web-client.ts';

export async function twoManagements() {
  const real = await realParts();
  const passwordHash = await hashPassword(PASSWORD);
  const clock = { nowMs: Date.now() }; // It does not advance.
  const log = { isWritable: true };
  async function start(name: string) {
    const models = new ReadModels();
    const feed = await feedModels(real.parts.ledger, models);
    const { append, readStream, head } = real.parts.ledger;
    const ledger = { append, readStream, head, status: async () => ({ writable: log.isWritable }) };
    const fetch = { exchange: () => Promise.reject(new Error('no provider here')) };
    const own = { ...real.parts, models, feed, ledger, fetch, nowMs: () => clock.nowMs };
    const parts = { ...own, outbox: sessionOutbox(own, outboxFile(layoutOf(join(own.layout.root, name)))) };
    const operators = operatorsService({ ...real.parts, models, feed });
    const port = signInService(parts, operators);
    const web = await runningWeb({ signIn: parts, realPorts: { operators, signIn: port } });
    async function stop(): Promise<void> {
      await web.dispose();
      parts.outbox.stop();
      await feed.stop();
    }
    return { web, parts, port, operators, stop };
  }
  const all = { a: await start('a'), b: await start('b') };
  return {
    real,
    clock,
    log,
    all,
    async restart(name: keyof typeof all) {
      await all[name].stop();
      all[name] = await start(name);
    },
    add: (id: string, role: Role = 'auditor') =>
      all.a.operators.create(
        { id, name: '', roles: [role], passwordHash, mustChange: false },
        real.by('cli'),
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
        signIn: async (at: keyof typeof all, name: string, more: object = {}): Promise<string> =>
          (await browser.call(at, 'session.signIn', { name, password: PASSWORD, ...more })).kind,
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
