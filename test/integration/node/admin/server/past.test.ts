/** Viewing past state, without a gateway: which procedures support it, its clock and scope, its isolation, and caching. */

import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { FoldCache, type FoldTask } from '#node/admin/features/audit/log/fold-cache.ts';
import type { PastService } from '#node/admin/features/audit/log/past-service.ts';
import { adminRouter } from '#node/admin/server/admin-router.ts';
import { procedureNames } from '#test/support/node/admin/server/declared-procedures.ts';
import type { RunningWeb } from '#test/support/node/admin/server/running-web.ts';
import { PASSWORD, runningWeb } from '#test/support/node/admin/server/running-web.ts';
import { addSmimeKeys } from '#test/support/node/admin/server/seed.ts';
import { webClient } from '#test/support/node/admin/server/web-client.ts';

const YEAR_MS = 365 * 86_400_000;
const ALL = { search: '', page: 0, pageRows: 50 };
const procedures = adminRouter._def.procedures as unknown as Record<string, { _def: { type: string } }>;

describe('the view of a past time', () => {
  it('is supported by no mutation', () => {
    assert.deepEqual(
      procedureNames(({ isMutation, supportsPastView }) => isMutation && supportsPastView !== false),
      [],
    );
  });

  it('refuses all changes, all data that is not in the log, and operators who may not view the past', async () => {
    const web = await runningWeb();
    after(() => web.dispose());
    const signInForPastView = async (id: string, role: 'administrator' | 'user-operator') => {
      await web.addOperator(id, [role]);
      const client = webClient(web.url);
      await client.signIn(id, PASSWORD);
      return {
        cookie: client.cookie,
        'x-sealgate-request': 'test',
        'x-sealgate-at': '1',
        'content-type': 'application/json',
      };
    };
    const headers = await signInForPastView('anna', 'administrator');
    for (const name of procedureNames(({ supportsPastView }) => supportsPastView === false)) {
      const post = procedures[name]!._def.type === 'mutation' && { method: 'POST', body: '{}' };
      const response = await fetch(`${web.url}/trpc/${name}`, { headers, ...post });
      assert.match(await response.text(), /"refusal":"only-now"/, name);
    }
    const asUlla = await fetch(`${web.url}/trpc/people.domains`, {
      headers: await signInForPastView('ulla', 'user-operator'),
    });
    assert.equal(asUlla.status, 403);
  });
});

describe('the services for a past time', () => {
  let web: RunningWeb;
  let past: PastService;
  let position: string;
  before(async () => {
    web = await runningWeb();
    ({ past } = web.services);
    for (const name of ['town', 'county']) await web.admin.mutate('organisations.add', { name });
    await giveDomainTo('town');
    await web.admin.mutate('people.enroll', { address: 'dora@example.org', name: 'Dora' });
    await addSmimeKeys(web, 'dora@example.org');
    position = String(web.deps.models.position);
  });
  after(() => web.dispose());
  const giveDomainTo = (organisation: string) =>
    web.admin.mutate('organisations.giveDomain', { domain: 'example.org', organisation, reason: 'test' });

  it('validate certificates as of that time', async () => {
    web.advance(40 * YEAR_MS);
    const listUsability = (at: string) =>
      past.withView(at, null, async ({ services }) => {
        const { rows } = await services.certificates.list({ ...ALL, kind: 'own', technology: 'smime' });
        return [...new Set(rows.map((row) => row.usable))];
      });
    assert.deepEqual(await listUsability(`${position}@${new Date().toISOString()}`), [true]);
    assert.deepEqual(await listUsability(new Date(Date.now() + 39 * YEAR_MS).toISOString()), [false]);
    web.advance(-40 * YEAR_MS);
  });

  it('can never write or use a key', async () => {
    const changes = await web.changes('cli');
    await past.withView(position, null, async ({ services }) => {
      await assert.rejects(services.users.addDomain({ domain: 'late.example' }, web.asActor()), {
        code: 'only-now',
      });
      await assert.rejects(
        services.certificates.createKeys(
          { address: 'dora@example.org', technology: 'openpgp' },
          web.asActor(),
        ),
        { code: 'only-now' },
      );
    });
    assert.deepEqual(await web.changes('cli'), changes);
  });

  it('show an organisation only what it owned then and still owns', async () => {
    const countUsersInPast = (name: string) =>
      past.withView(position, name, async ({ services }) => (await services.users.list(ALL)).total);
    assert.equal(await countUsersInPast('town'), 1);
    assert.equal(await countUsersInPast('county'), 0);
    await giveDomainTo('county');
    assert.equal(await countUsersInPast('town'), 0);
    assert.equal(await countUsersInPast('county'), 0);
  });
});

describe('cached folds', () => {
  function createCountingFolds() {
    const steps: string[] = [];
    const fold =
      (name: string, end?: Promise<void>): FoldTask<string> =>
      async (reportProgress) => {
        steps.push(`fold ${name}`);
        reportProgress({ done: 1, total: 2 });
        await end;
        return { value: name, dispose: async () => void steps.push(`drop ${name}`) };
      };
    return { steps, fold };
  }

  it('are limited: the least recently used is evicted, but never one that is in use', async () => {
    const { steps, fold } = createCountingFolds();
    const folds = new FoldCache<string>(2);
    const gate = Promise.withResolvers<void>();
    const first = folds.use('a', fold('a'), () => gate.promise);
    for (const name of ['b', 'b', 'c']) await folds.use(name, fold(name), async () => {});
    const third = folds.use('c', fold('c'), () => gate.promise);
    const fourth = folds.use('d', fold('d'), async (value) => value);
    await turn();
    assert.deepEqual(steps, ['fold a', 'fold b', 'drop b', 'fold c']);
    gate.resolve();
    await Promise.all([first, third, fourth]);
    await folds.stop();
    assert.deepEqual(steps.slice(4), ['drop a', 'fold d', 'drop c', 'drop d']);
  });

  it('report the progress of a long fold, and retry a failed one', async () => {
    const { fold } = createCountingFolds();
    const folds = new FoldCache<string>(1);
    await assert.rejects(
      folds.use(
        'a',
        () => Promise.reject(new Error('away')),
        async () => {},
      ),
      /away/,
    );
    await turn();
    const end = Promise.withResolvers<void>();
    assert.deepEqual(await folds.peek('a', fold('a', end.promise), 1), { progress: { done: 1, total: 2 } });
    end.resolve();
    assert.equal(await folds.use('a', fold('again'), async (value) => value), 'a');
    await folds.stop();
  });
});
