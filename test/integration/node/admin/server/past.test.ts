/** Viewing past state, without a gateway: which procedures support it, its clock and scope, its isolation, and caching. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { organisationsService } from '#node/admin/features/access/organisations/organisations-service.ts';
import { scopedServices } from '#node/admin/features/access/organisations/scoped-services.ts';
import { FoldCache, type FoldTask } from '#node/admin/features/audit/log/fold-cache.ts';
import { pastDeps } from '#node/admin/features/audit/log/past-deps.ts';
import type { PastView } from '#node/admin/features/audit/log/past-service.ts';
import { pastService } from '#node/admin/features/audit/log/past-service.ts';
import { certificatesService } from '#node/admin/features/pki/certificates/certificates-service.ts';
import { usersService } from '#node/admin/features/users/users/users-service.ts';
import { adminRouter } from '#node/admin/server/admin-router.ts';
import type { AdminServices } from '#node/admin/server/api/context.ts';
import { certificateValidator } from '#node/pki/validation/certificate-validator.ts';
import { procedureNames } from '../../../../support/node/admin/server/declared-procedures.ts';
import { demoPorts, demoState } from '../../../../support/node/admin/server/demo-ports.ts';
import { type RealParts, realParts } from '../../../../support/node/admin/server/real-parts.ts';
import { PASSWORD, runningWeb } from '../../../../support/node/admin/server/running-web.ts';
import { webClient } from '../../../../support/node/admin/server/web-client.ts';
import { validationHere } from '../../../../support/node/pki/revocation/validation-here.ts';

const YEAR_MS = 365 * 86_400_000;
const ALL = { search: '', page: 0, pageRows: 50 };
const procedures = adminRouter._def.procedures as unknown as Record<string, { _def: { type: string } }>;

describe('procedures at a past time', () => {
  it('allows no change in the past', () => {
    assert.deepEqual(
      procedureNames(({ changes, past }) => changes && past !== false),
      [],
    );
  });

  it('refuses all changes, all data that is not in the log, and operators who may not view the past', async () => {
    const web = await runningWeb();
    after(() => web.dispose());
    const headersOf = async (id: string, role: 'administrator' | 'user-operator') => {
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
    const headers = await headersOf('anna', 'administrator');
    for (const name of procedureNames(({ past }) => past === false)) {
      const post = procedures[name]!._def.type === 'mutation' && { method: 'POST', body: '{}' };
      const answer = await fetch(`${web.url}/trpc/${name}`, { headers, ...post });
      assert.match(await answer.text(), /"refusal":"only-now"/, name);
    }
    const asUlla = await fetch(`${web.url}/trpc/people.domains`, {
      headers: await headersOf('ulla', 'user-operator'),
    });
    assert.equal(asUlla.status, 403);
  });
});

describe('the services for a past time', () => {
  let real: RealParts;
  let past: ReturnType<typeof pastService>;
  let position: string;
  before(async () => {
    real = await realParts();
    const { parts, by } = real;
    const present = { ...parts, validate: validationHere(parts.nowMs) };
    past = pastService(parts, (models, atMs) => {
      const then = pastDeps(present, models, atMs);
      const validator = certificateValidator(models, then.validate, then.nowMs);
      const ports: AdminServices = {
        ...demoPorts(demoState()),
        people: usersService(then),
        certificates: certificatesService({ ...then, validator }),
      };
      return {
        services: ports,
        trace: {} as PastView['trace'],
        within: scopedServices(ports, then, async () => []),
        stop: async () => {},
      };
    });
    for (const name of ['town', 'county']) await organisationsService(parts).add({ name }, by('cli'));
    await organisationsService(parts).giveDomain({ domain: 'example.org', organisation: 'town' }, by('cli'));
    await usersService(parts).enroll({ address: 'dora@example.org', name: 'Dora' }, by('cli'));
    await certificatesService(parts).createKeys(
      { address: 'dora@example.org', technology: 'smime' },
      by('cli'),
    );
    position = String(parts.models.position);
  });
  after(async () => {
    await past.stop();
    await real.stop();
  });

  it('validate certificates as of that time', async () => {
    real.advance(40 * YEAR_MS);
    const usable = (at: string) =>
      past.visit(at, null, async ({ services: ports }) => {
        const { rows } = await ports.certificates.list({ ...ALL, kind: 'own', technology: 'smime' });
        return [...new Set(rows.map((row) => row.usable))];
      });
    assert.deepEqual(await usable(`${position}@${new Date().toISOString()}`), [true]);
    assert.deepEqual(await usable(new Date(Date.now() + 39 * YEAR_MS).toISOString()), [false]);
    real.advance(-40 * YEAR_MS);
  });

  it('can never write or use a key', async () => {
    const head = (await real.parts.ledger.head()).position;
    await past.visit(position, null, async ({ services: ports }) => {
      await assert.rejects(ports.people.addDomain({ domain: 'late.example' }, real.by('cli')), {
        code: 'only-now',
      });
      await assert.rejects(
        ports.certificates.createKeys({ address: 'dora@example.org', technology: 'openpgp' }, real.by('cli')),
        { code: 'only-now' },
      );
    });
    assert.equal((await real.parts.ledger.head()).position, head);
  });

  it('show an organisation only what it owned then and still owns', async () => {
    const seenBy = (name: string) =>
      past.visit(position, name, async ({ services: ports }) => (await ports.people.list(ALL)).total);
    assert.deepEqual([await seenBy('town'), await seenBy('county')], [1, 0]);
    await organisationsService(real.parts).giveDomain(
      { domain: 'example.org', organisation: 'county' },
      real.by('cli'),
    );
    assert.deepEqual([await seenBy('town'), await seenBy('county')], [0, 0]);
  });
});

describe('cached folds', () => {
  function counted() {
    const happened: string[] = [];
    const fold =
      (name: string, end?: Promise<void>): FoldTask<string> =>
      async (tell) => {
        happened.push(`fold ${name}`);
        tell({ done: 1, total: 2 });
        await end;
        return { value: name, drop: async () => void happened.push(`drop ${name}`) };
      };
    return { happened, fold };
  }

  it('are limited: the least recently used is evicted, but never one that is in use', async () => {
    const { happened, fold } = counted();
    const folds = new FoldCache<string>(2);
    const held = Promise.withResolvers<void>();
    const first = folds.use('a', fold('a'), () => held.promise);
    for (const name of ['b', 'b', 'c']) await folds.use(name, fold(name), async () => {});
    const third = folds.use('c', fold('c'), () => held.promise);
    const fourth = folds.use('d', fold('d'), async (value) => value);
    await turn();
    assert.deepEqual(happened, ['fold a', 'fold b', 'drop b', 'fold c']);
    held.resolve();
    await Promise.all([first, third, fourth]);
    await folds.stop();
    assert.deepEqual(happened.slice(4), ['drop a', 'fold d', 'drop c', 'drop d']);
  });

  it('report the progress of a long fold, and retry a failed one', async () => {
    const { fold } = counted();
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
