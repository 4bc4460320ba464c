/** Updates of the public root store: the guards, the scheduled download, the shipped snapshot and the alerts. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { DAY_MS, HOUR_MS } from '#domain/kernel/time-units.ts';
import {
  CCADB_TLS_URL,
  CCADB_URL,
  findListConcerns,
  ROOT_PURPOSES,
  type RootList,
  type RootPurpose,
} from '#domain/pki/certificates/public-roots.ts';
import { countLosingTrust } from '#node/admin/features/pki/public-roots/lost-trust.ts';
import {
  createRootMaintenance,
  enablePublicRoots,
} from '#node/admin/features/pki/public-roots/maintain-roots.ts';
import { loadShippedList, loadShippedSummary } from '#node/admin/features/pki/public-roots/root-lists.ts';
import { markForApproval } from '#node/admin/features/pki/public-roots/root-stores.ts';
import { toCertificateDetails } from '#node/formats/crypto/x509/certificate-facts.ts';
import type { FetchResult } from '#node/platform/fetch/port.ts';
import {
  intermediateCa,
  NOW,
  root,
  type TestCertificate,
  userCertificate,
} from '#test/support/node/formats/crypto/x509/build-certificate.ts';
import { ccadbReport, ccadbTlsReport } from '#test/support/node/pki/root-lists.ts';
import { rootStore, toRootList } from '#test/support/node/pki/root-store.ts';
import { recordEvents, type TestEvent } from '#test/support/projections/history.ts';

/** Oldest first. */
const ROOTS = Array.from({ length: 11 }, (_, i) =>
  root({ name: `Root ${i}`, notBefore: NOW - (99 - i) * DAY_MS }),
);
const TEN_ROOTS = ROOTS.slice(0, 10);

function storeWith(list: RootList) {
  const store = rootStore();
  const update = (next: RootList, force = false) =>
    store.run({ type: 'UpdatePublicRoots', ...next, force, at: NOW });
  update(list);
  store.run({ type: 'ConfigurePublicRoots', enabled: true, at: NOW });
  return { ...store, update, state: () => store.models.publicRoots.store };
}

describe('a new list', () => {
  it('applies removals and distrust dates at once, while additions await approval', () => {
    const { run, update, state } = storeWith(toRootList(...TEN_ROOTS));
    run({ type: 'ConfigurePublicRoots', additions: 'approved', at: NOW });
    const next = toRootList({ ...ROOTS[1]!, distrustAfter: NOW }, ...ROOTS.slice(2));
    assert.equal(update(next), 1);
    assert.deepEqual(
      state().roots.map((item) => ({
        subject: item.subject,
        distrustAfter: item.distrustAfter,
        needsApproval: item.needsApproval,
      })),
      ROOTS.slice(1).map((_, i) => ({
        subject: `CN=Root ${i + 1}`,
        distrustAfter: i === 0 ? NOW : null,
        needsApproval: i === 9,
      })),
    );
    assert.equal(update(next), 0, 'repeating it records nothing');
  });

  it('does not add a removed or very old root without approval', () => {
    const { update, state } = storeWith(toRootList(...TEN_ROOTS));
    update(toRootList(...TEN_ROOTS.slice(1)));
    update(toRootList(...ROOTS, root({ name: 'Old', notBefore: NOW - 4000 * DAY_MS })));
    const pending = state().roots.filter(({ needsApproval }) => needsApproval);
    assert.deepEqual(
      pending.map(({ subject }) => subject),
      ['CN=Root 0', 'CN=Old'],
    );
  });

  it('is refused if it looks truncated or older, unless it is forced, and is always refused if it is empty', () => {
    const dated = { ...TEN_ROOTS[0]!, distrustAfter: NOW };
    const earlier = toRootList(dated, ...ROOTS.slice(1));
    const cases: [list: RootList, concern: string][] = [
      [toRootList(...TEN_ROOTS.slice(3)), 'much-shorter'],
      [toRootList(dated, ...TEN_ROOTS.slice(1, 9)), 'older'],
      [toRootList(...TEN_ROOTS), 'older'],
      [{ ...earlier, origin: { ...earlier.origin, asOf: NOW - 1 } }, 'older'],
    ];
    for (const [list, concern] of cases) {
      const { update, state } = storeWith(toRootList(dated, ...TEN_ROOTS.slice(1)));
      assert.deepEqual(findListConcerns(state(), list), [concern]);
      assert.equal(update(list), 'doubtful-root-list');
      assert.equal(update({ ...list, roots: [] }, true), 'malformed');
      assert.equal(update(list, true), 1);
    }
  });

  it('treats two times on one day as the same distrust date', () => {
    const { update } = storeWith(toRootList({ ...TEN_ROOTS[0]!, distrustAfter: NOW }));
    assert.equal(update(toRootList({ ...TEN_ROOTS[0]!, distrustAfter: NOW + DAY_MS - 1000 })), 0);
  });
});

const reportResponse = (roots: readonly TestCertificate[]): FetchResult => ({
  kind: 'ok',
  mediaType: 'text/csv',
  bytes: Buffer.from(ccadbReport(...roots.map(({ certificate }) => ({ certificate: certificate.der })))),
});

function createMaintenanceJob(
  store: ReturnType<typeof rootStore>,
  mayDownload = true,
  purpose: RootPurpose = 'smime',
) {
  const environment = {
    nowMs: NOW,
    isLeading: true,
    response: reportResponse(TEN_ROOTS),
    requests: [] as string[],
  };
  const { job, alerts } = createRootMaintenance(
    {
      ...store,
      mayDownload,
      waitForCatchUp: async () => {},
      log: { warn() {} },
      nowMs: () => environment.nowMs,
      isLeader: async () => environment.isLeading,
      fetch: {
        async get({ url, redirects }) {
          environment.requests.push(`${url} ${redirects}`);
          return environment.response;
        },
      },
    },
    purpose,
  );
  /** Runs the job every hour, and returns the alerts at the end. */
  async function advanceTime(ms: number): Promise<string[]> {
    for (const endMs = environment.nowMs + ms; environment.nowMs < endMs; environment.nowMs += HOUR_MS)
      await job.run(new AbortController().signal);
    return (await alerts(environment.nowMs)).map(({ code }) => code);
  }
  return { environment, advanceTime };
}

describe('the background job', () => {
  it('writes, fetches and reports nothing if public roots were never enabled, as after an upgrade', async () => {
    const store = rootStore();
    const { environment, advanceTime } = createMaintenanceJob(store);
    assert.deepEqual(await advanceTime(3 * DAY_MS), []);
    assert.deepEqual(environment.requests, []);
    assert.deepEqual(store.events, []);
  });

  it('downloads daily, and records an unchanged list once a month', async () => {
    const store = storeWith(toRootList(...TEN_ROOTS));
    const { environment, advanceTime } = createMaintenanceJob(store);
    assert.deepEqual(await advanceTime(65 * DAY_MS), []);
    assert.deepEqual(environment.requests, Array(65).fill(`${CCADB_URL} no-downgrade`));
    assert.equal(store.events.length, 2 + 2, 'two from the setup, and one for each month');
    environment.response = reportResponse(ROOTS.slice(1));
    await advanceTime(DAY_MS);
    assert.equal(store.state().roots.at(-1)?.subject, 'CN=Root 10');
  });

  it("raises an alert for a week if an update removes the root of an external user's certificate", async () => {
    const store = storeWith(toRootList(...TEN_ROOTS));
    const issuing = intermediateCa(TEN_ROOTS[1]!, 'Issuing');
    const bob = userCertificate(issuing);
    const pinned = userCertificate(TEN_ROOTS[0]!);
    const imported = [issuing, bob, pinned, userCertificate(TEN_ROOTS[2]!)].map(
      ({ certificate }): TestEvent => ({
        certificate: certificate.sha256,
        event: {
          type: 'CertificateImported',
          origin: 'signed-mail',
          ...toCertificateDetails(certificate, null),
          at: NOW,
        },
      }),
    );
    const trusted: TestEvent = {
      certificate: pinned.certificate.sha256,
      event: { type: 'CertificateTrusted', at: NOW },
    };
    for (const event of recordEvents(...imported, trusted)) store.models.applyProvisional(event);
    assert.equal(countLosingTrust(store.models, toRootList(...TEN_ROOTS.slice(3)), NOW), 2);
    const { environment, advanceTime } = createMaintenanceJob(store);
    environment.response = reportResponse(TEN_ROOTS.slice(1));
    assert.deepEqual(await advanceTime(2 * HOUR_MS), []);
    environment.response = reportResponse(TEN_ROOTS.slice(2));
    assert.deepEqual(await advanceTime(2 * DAY_MS), ['public-roots-removed']);
    const restarted = createMaintenanceJob(store, false);
    restarted.environment.nowMs = environment.nowMs;
    restarted.environment.isLeading = false;
    assert.deepEqual(await restarted.advanceTime(HOUR_MS), ['public-roots-removed']);
    assert.deepEqual(await advanceTime(7 * DAY_MS), []);
  });

  for (const { situation, isLeading = true, mayDownload = true, hasUrl = true } of [
    { situation: 'on a gateway that is not the leader', isLeading: false },
    { situation: 'in demo mode', mayDownload: false },
    { situation: 'without a URL', hasUrl: false },
  ])
    it(`downloads nothing ${situation}, and reports the list as stale after 180 days`, async () => {
      const store = storeWith(toRootList(...TEN_ROOTS));
      if (!hasUrl) store.run({ type: 'ConfigurePublicRoots', url: null, at: NOW });
      const { environment, advanceTime } = createMaintenanceJob(store, mayDownload);
      environment.isLeading = isLeading;
      assert.deepEqual(await advanceTime(179 * DAY_MS), []);
      assert.deepEqual(await advanceTime(2 * DAY_MS), ['public-roots-stale']);
      assert.deepEqual(environment.requests, []);
    });

  it('keeps the list and raises an alert after a bad download, until a good one', async () => {
    const empty = { ...reportResponse([]), bytes: new Uint8Array() };
    const cases: [response: FetchResult, alertAfterDays: number][] = [
      [{ kind: 'timeout', detail: 'no response' }, 8],
      [empty, 8],
      [reportResponse([]), 8],
      [reportResponse(TEN_ROOTS.slice(5)), 1],
    ];
    for (const [response, alertAfterDays] of cases) {
      const store = storeWith(toRootList(...TEN_ROOTS));
      const { environment, advanceTime } = createMaintenanceJob(store);
      environment.response = response;
      if (alertAfterDays > 1) assert.deepEqual(await advanceTime(6 * DAY_MS), []);
      assert.deepEqual(await advanceTime(2 * DAY_MS), ['public-roots-not-updated']);
      assert.equal(store.events.length, 2);
      environment.response = reportResponse(TEN_ROOTS);
      assert.deepEqual(await advanceTime(DAY_MS), []);
    }
  });

  it('reports roots that await approval until they are decided', async () => {
    const store = storeWith(toRootList(...TEN_ROOTS));
    store.run({ type: 'ConfigurePublicRoots', additions: 'approved', at: NOW });
    const { environment, advanceTime } = createMaintenanceJob(store);
    environment.response = reportResponse(ROOTS);
    assert.deepEqual(await advanceTime(DAY_MS), ['public-roots-pending']);
    store.run({ type: 'DistrustPublicRoot', sha256: ROOTS[10]!.certificate.sha256, at: NOW });
    assert.deepEqual(await advanceTime(DAY_MS), []);
  });

  it('installs the shipped snapshot over an older list, and never over a newer one', async () => {
    const shipped = await loadShippedList();
    for (const [offset, count] of [
      [-1, shipped.roots.length],
      [1, TEN_ROOTS.length],
    ] as const) {
      const list = toRootList(...TEN_ROOTS);
      const store = storeWith({ ...list, origin: { ...list.origin, asOf: shipped.origin.asOf + offset } });
      await createMaintenanceJob(store, false).advanceTime(HOUR_MS);
      assert.equal(store.state().roots.length, count);
    }
  });

  it('does not put the snapshot back over an older file that an operator has forced', async () => {
    const shipped = await loadShippedList();
    const store = storeWith(shipped);
    const list = toRootList(...TEN_ROOTS);
    store.update({ ...list, origin: { ...list.origin, asOf: shipped.origin.asOf - 1 } }, true);
    await createMaintenanceJob(store, false).advanceTime(HOUR_MS);
    assert.equal(store.state().roots.length, TEN_ROOTS.length);
  });

  it('does not report an old shipped snapshot as stale during the first two days of a new gateway', async () => {
    const store = rootStore();
    await enablePublicRoots(store.ledger, NOW);
    const { advanceTime } = createMaintenanceJob(store, false);
    assert.deepEqual(await advanceTime(DAY_MS), []);
    assert.deepEqual(await advanceTime(2 * DAY_MS), ['public-roots-stale']);
    assert.ok(store.models.publicRoots.store.roots.every(({ needsApproval }) => !needsApproval));
  });
});

describe('a root that Mozilla has removed', () => {
  async function outdatedList(): Promise<RootList> {
    const { asOf, removed } = await loadShippedSummary('smime');
    const { origin, roots } = toRootList(...TEN_ROOTS);
    return {
      origin: { ...origin, asOf: asOf + DAY_MS },
      roots: roots.with(0, { ...roots[0]!, sha256: removed[0]! }),
    };
  }

  it('is in neither shipped list', async () => {
    for (const purpose of ROOT_PURPOSES) {
      const subjects = (await loadShippedList(purpose)).roots.map(({ subject }) => subject);
      assert.doesNotMatch(subjects.join(), /emSign (ECC Root CA - [GC]3|Root CA - C1)/);
    }
  });

  it('is marked as removed for the purpose that it lost in NSS 3.134', async () => {
    const lost = {
      smime: /^(40f6af03|5d56499b|9bea11c9|cb3ccbb7|31ad6648)/,
      tls: /^(9a114025|edf7ebbc|d48d3d23|8a866fd1|88ef81de)/,
    };
    for (const purpose of ROOT_PURPOSES) {
      const { removed } = await loadShippedSummary(purpose);
      assert.equal(removed.filter((sha256) => lost[purpose].test(sha256)).length, 5);
      assert.ok((await loadShippedList(purpose)).roots.every(({ sha256 }) => !removed.includes(sha256)));
    }
  });

  it('is removed at an upgrade even from a list with a later date', async () => {
    const store = storeWith(await outdatedList());
    await createMaintenanceJob(store, false).advanceTime(HOUR_MS);
    assert.deepEqual(
      store.state().removed.map(({ subject }) => subject),
      ['CN=Root 0'],
    );
  });

  it('needs approval even if this gateway never had it, and is kept once approved', async () => {
    const list = await outdatedList();
    const store = storeWith({ ...list, roots: list.roots.slice(1) });
    store.update(await markForApproval(store.models, 'smime', list));
    const { advanceTime } = createMaintenanceJob(store, false);
    assert.deepEqual(await advanceTime(HOUR_MS), ['public-roots-pending']);
    store.run({ type: 'TrustPublicRoot', sha256: list.roots[0]!.sha256, at: NOW });
    assert.deepEqual(await advanceTime(HOUR_MS), []);
    assert.equal(store.state().roots.length, TEN_ROOTS.length);
  });
});

describe('the background job for TLS', () => {
  it('reports an old list, but writes and fetches nothing, while the S/MIME roots are off', async () => {
    const store = rootStore();
    const { environment, advanceTime } = createMaintenanceJob(store, true, 'tls');
    environment.nowMs = (await loadShippedSummary('tls')).asOf + 179 * DAY_MS;
    assert.deepEqual(await advanceTime(HOUR_MS), []);
    assert.deepEqual(await advanceTime(DAY_MS), ['tls-roots-stale']);
    assert.deepEqual(environment.requests, []);
    assert.deepEqual(store.events, []);
  });

  it('compares the first download with the shipped list, and follows the shared settings', async () => {
    const store = storeWith(toRootList(...TEN_ROOTS));
    store.run({ type: 'ConfigurePublicRoots', additions: 'approved', at: NOW });
    const { environment, advanceTime } = createMaintenanceJob(store, true, 'tls');
    const shipped = (await loadShippedList('tls')).roots.map(({ der, distrustAfter }) => ({
      distrustAfter: distrustAfter === null ? '' : new Date(distrustAfter).toISOString().slice(0, 10),
      certificate: Buffer.from(der, 'base64url'),
    }));
    const serve = (report: string): void => {
      environment.response = { kind: 'ok', mediaType: 'text/csv', bytes: Buffer.from(report) };
    };
    serve(ccadbTlsReport(...shipped.slice(0, 9)));
    assert.deepEqual(await advanceTime(2 * HOUR_MS), ['tls-roots-not-updated']);
    assert.deepEqual(environment.requests, [`${CCADB_TLS_URL} no-downgrade`]);
    serve(ccadbTlsReport(...shipped.slice(1), { certificate: ROOTS[10]!.certificate.der }));
    assert.deepEqual(await advanceTime(DAY_MS), ['tls-roots-pending']);
    assert.equal(store.models.tlsRoots.store.removed.length, 1);
    assert.equal(store.state().roots.length, TEN_ROOTS.length);
  });
});
