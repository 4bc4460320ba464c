/** The procedures and `sealgate apply` sections that are derived from the settings in the event log. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import type { NewEvent } from '#consensus/event-log.ts';
import { DEFAULT_WEBMAIL_POLICY } from '#domain/partners/webmail/webmail-policy.ts';
import { SETTING_SECTIONS } from '#node/admin/apply/setting-sections.ts';
import { logSettingsService } from '#node/admin/features/system/log-settings/log-settings-service.ts';
import { ACCESS_RULES, adminRouter } from '#node/admin/server/admin-router.ts';

/** A gateway with its log in memory, on which every guarded action needs approval and gets it. */
function createGateway() {
  const events: NewEvent[] = [];
  const approvals: string[] = [];
  const handled: unknown[] = [];
  const ledger = {
    readStream: async (stream: string) => events.filter((event) => event.stream === stream),
    append: async (added: NewEvent[]) => void events.push(...added),
    head: async () => ({ position: BigInt(events.length) }),
  };
  const services = {
    logSettings: logSettingsService({ ledger, feed: { waitForPosition: async () => {} } } as never),
    webmail: { setPolicy: async (request: unknown) => void handled.push(request) },
    guard: {
      isGuarded: () => true,
      protectsContent: () => false,
      withApproval({ kind }: { kind: string }, _by: unknown, run: () => Promise<unknown>) {
        approvals.push(kind);
        return run();
      },
    },
  };
  const procedures = ACCESS_RULES.allowedProcedures({ roles: ['administrator'], organisation: null });
  const context = {
    services,
    access: ACCESS_RULES,
    log: { info() {} },
    caller: { actor: 'cli', procedures },
  };
  return { api: adminRouter.createCaller(context as never), events, approvals, handled };
}

it('reads the initial value, and records a change once, with its actor and reason', async () => {
  const { api, events } = createGateway();
  assert.deepEqual(await api.certificates.ownerNotices(), { wanted: true });
  await api.certificates.chooseOwnerNotices({ wanted: false, reason: 'too many emails' });
  await api.certificates.chooseOwnerNotices({ wanted: false });
  assert.deepEqual(await api.certificates.ownerNotices(), { wanted: false });
  assert.deepEqual(
    events.map(({ stream, kind, actor, reason }) => ({ stream, kind, actor, reason })),
    [{ stream: 'owner-notice', kind: 'OwnerNoticesChosen', actor: 'cli', reason: 'too many emails' }],
  );
});

it('records nothing for a missing reason, an invalid value or a refused one', async () => {
  const { api, events } = createGateway();
  await assert.rejects(api.queue.setPreview({ enabled: true } as never), { code: 'BAD_REQUEST' });
  await assert.rejects(api.directory.limitSeats({ limit: 0 }), { code: 'BAD_REQUEST' });
  await assert.rejects(api.directory.limitSeats({ limit: 10_000_001 }), { code: 'UNPROCESSABLE_CONTENT' });
  assert.deepEqual(events, []);
});

it('needs approval for turning previews on, but not for leaving them on or turning them off', async () => {
  const { api, approvals } = createGateway();
  for (const enabled of [true, true, false]) {
    await api.queue.setPreview({ enabled, reason: 'test' });
    assert.deepEqual(approvals, ['preview-message']);
  }
});

it("needs approval unless only harmless fields change, and calls the setting's own handler", async () => {
  const { api, approvals, handled } = createGateway();
  const policy = { ...DEFAULT_WEBMAIL_POLICY, keepDays: 7 };
  await api.webmail.setPolicy({ policy });
  assert.deepEqual(approvals, []);
  assert.deepEqual(handled, [{ policy }]);
  await api.webmail.setPolicy({ policy: { ...policy, url: 'https://mail.example.org' } });
  assert.deepEqual(approvals, ['change-password-delivery']);
});

it('exports and applies a setting through its procedures', async () => {
  const { api } = createGateway();
  const client = {
    queue: {
      previewSettings: { query: () => api.queue.previewSettings() },
      setPreview: { mutate: (input: never) => api.queue.setPreview(input) },
    },
  };
  const section = SETTING_SECTIONS.find(({ name }) => name === 'quarantinePreview')!;
  const plan = () => section.plan(true, { api: client, reportProblem: assert.fail } as never);
  assert.equal(await section.fetchCurrent(client as never), false);
  for (const step of await plan()) await step.run('test');
  assert.equal(await section.fetchCurrent(client as never), true);
  assert.deepEqual(await plan(), []);
});
