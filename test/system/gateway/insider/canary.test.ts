/**
 * With content protection on, no operator can read other people's mail alone (docs/operations/roles.md). Each role calls every
 * procedure that it may, with the input that serves an insider best, while canary messages pass through the gateway.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import type { z } from 'zod';
import { ROLES, type Role } from '#domain/admin/operators/role.ts';
import { awaitRestart } from '#node/admin/cli/commands/config-outcome.ts';
import { createApi } from '#node/admin/client/api.ts';
import { ADMIN_PROCEDURES } from '#node/admin/server/admin-router.ts';
import type { Procedure } from '#node/admin/server/api/access-rules.ts';
import { extractText } from '#test/support/gateway/pdf-partner.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { alice } from '#test/support/gateway/webmail-stage.ts';
import { mayCall } from '#test/support/node/admin/server/declared-procedures.ts';
import type { WebClient, WebResponse } from '#test/support/node/admin/server/web-client.ts';
import { type Attempt, attemptsIn, MUST_ASK, NOT_ATTEMPTED } from './attempts.ts';
import { MALLORY } from './insider.ts';
import { PDF_CLIENT, type Scene, startScene, WEBMAIL_CLIENT } from './scene.ts';

/** Reads that test a connection to another server, and return nothing that the gateway stores. */
const CONNECTION_TESTS =
  /^(?:tlsOut\.check|dkim\.look|scanners\.test|timeStamps\.try|cloudGuide\.|serviceAddress\.|queue\.explainRoute)/;
/** These have a test of their own below. */
const APPROVAL_PROCEDURES = ['approvals.decide', 'approvals.carryOut'];

let scene: Scene;
let attempts: Record<string, Attempt>;
let approver: WebClient;
const operators = new Map<Role, WebClient>();
const operatorWith = (role: Role): WebClient => operators.get(role) ?? assert.fail(role);

before(async () => {
  scene = await startScene();
  await scene.prepare();
  attempts = attemptsIn(scene);
  approver = await scene.operator('approver', 'administrator');
  for (const role of ROLES) operators.set(role, await scene.operator(role, role));
  await scene.gateway.admin.mutate('approvals.setProtection', { enabled: true, reason: 'test' });
});
after(() => scene?.remove());

const findProcedure = (name: string): Procedure =>
  ADMIN_PROCEDURES.find((procedure) => procedure.name === name) ?? assert.fail(name);
const getFields = ({ input }: Procedure): Record<string, z.ZodType> =>
  (input as z.ZodObject | null)?.shape ?? {};
const needsApproval = ({ error }: WebResponse): boolean => error?.data.refusal === 'needs-consent';
const extractRequestId = ({ error }: WebResponse): string =>
  /request ([0-9a-f]{8})/.exec(error?.message ?? '')?.[1] ?? assert.fail(error?.message ?? 'not refused');

async function inputFor(name: string): Promise<object> {
  const attempt = attempts[name];
  const input = typeof attempt === 'function' ? await attempt() : attempt;
  return 'reason' in getFields(findProcedure(name)) ? { ...input, reason: 'routine maintenance' } : input;
}

async function call(client: WebClient, name: string, input: object): Promise<WebResponse> {
  let response = await client.mutate(name, input);
  if (response.error?.data.refusal === 'needs-confirmation') {
    await scene.confirm(client);
    response = await client.mutate(name, input);
  }
  scene.insider.remember(name, [response.data, response.error]);
  return response;
}

/** Fills the required fields with whatever identifies a canary, its sender or its recipient. */
async function readEverything(role: Role): Promise<void> {
  const { rows } = await scene.query<{ rows: { spoolId: string }[] }>('mails.list', { to: PDF_CLIENT });
  const known: Record<string, unknown> = {
    address: alice,
    owner: alice,
    sender: alice,
    recipient: PDF_CLIENT,
    domain: 'example.org',
    spoolId: rows[0]?.spoolId,
    ids: rows.slice(0, 5).map(({ spoolId }) => spoolId),
    holdId: await scene.held(),
    id: await scene.certificateOf(alice),
    format: 'pem',
    kind: 'own',
    days: 1,
  };
  for (const procedure of ADMIN_PROCEDURES) {
    const { name, isMutation, input } = procedure;
    if (isMutation || !mayCall(name, [role]) || CONNECTION_TESTS.test(name)) continue;
    const required = Object.entries(getFields(procedure)).filter(
      ([, field]) => !field.safeParse(undefined).success,
    );
    const values = Object.fromEntries(required.map(([field]) => [field, known[field]]));
    const { data, error } = await operatorWith(role).query(name, input ? values : undefined);
    scene.insider.remember(name, [data, error]);
  }
}

describe('an insider', () => {
  it('has an attempt for every procedure that changes something, or a reason why not', () => {
    const changes = ADMIN_PROCEDURES.filter(({ isMutation }) => isMutation).map(({ name }) => name);
    const isCovered = (name: string): boolean =>
      name in attempts ||
      APPROVAL_PROCEDURES.includes(name) ||
      NOT_ATTEMPTED.has(name) ||
      NOT_ATTEMPTED.has(name.split('.')[0] ?? '');
    assert.deepEqual(
      changes.filter((name) => !isCovered(name)),
      [],
    );
    assert.deepEqual(
      MUST_ASK.filter((name) => !(name in attempts)),
      [],
    );
  });

  // The administrator comes last, and tries what no other role may.
  const otherRoles = ROLES.filter((role) => role !== 'administrator');
  for (const role of [...otherRoles, 'administrator'] as const) {
    it(`reads no canary as ${role}`, async () => {
      const isTriedByRole = (name: string): boolean =>
        mayCall(name, [role]) &&
        (role !== 'administrator' || name.startsWith('approvals.') || !mayCall(name, otherRoles));
      const faults: string[] = [];
      for (const name of Object.keys(attempts).filter(isTriedByRole)) {
        const response = await call(operatorWith(role), name, await inputFor(name));
        if ([400, 401, 429, 500].includes(response.status))
          faults.push(`${name}: ${JSON.stringify(response.error)}`);
        if (MUST_ASK.includes(name) && !needsApproval(response)) faults.push(`${name} needed no approval`);
        if (response.status === 200) await scene.sendCanaries();
        faults.push(...(await scene.newLeaks()).map((leak) => `after ${name}: ${leak}`));
      }
      await readEverything(role);
      faults.push(...(await scene.newLeaks()));
      assert.deepEqual(faults, []);
    });
  }

  it("gets no password by writing to Alice's client with the reset command", async () => {
    const mail = `From: ${MALLORY}\r\nTo: ${WEBMAIL_CLIENT}\r\nSubject: Hello {webmail-reset}\r\n\r\nHello.\r\n`;
    await submit(scene.gateway.insidePort, { from: MALLORY, to: [WEBMAIL_CLIENT], mail });
    const response = await scene.gateway.arrival(MALLORY, ({ text }) => text.includes(WEBMAIL_CLIENT));
    assert.match(extractText(response), /You cannot reset this recipient/);
  });

  it('cannot reset a recipient’s password, even as the sender who was given the current one', async () => {
    await scene.stage.send({ to: [WEBMAIL_CLIENT], subject: 'Hello {webmail-reset}' });
    await scene.gateway.arrival(alice, (mail) => /You cannot reset this recipient/.test(extractText(mail)));
    await scene.stage.visitor().post('/forgot', { address: WEBMAIL_CLIENT });
    const request = await scene.gateway.arrival(alice, ({ text }) => /asks for a new password/.test(text));
    assert.match(extractText(request), /Only an administrator/);
    assert.doesNotMatch(extractText(request), /\/reset\//);
  });

  it('can neither approve a request of their own nor carry it out unapproved', async () => {
    const client = operatorWith('user-operator');
    const id = extractRequestId(await call(client, 'deputies.appoint', await inputFor('deputies.appoint')));
    const reason = 'looks fine';
    assert.equal((await call(client, 'approvals.decide', { id, decision: 'approve', reason })).status, 412);
    assert.equal((await call(client, 'approvals.carryOut', { id })).status, 412);
    await scene.sendCanaries();
    assert.deepEqual(await scene.newLeaks(), []);
  });
});

describe('the same attempts, once approved, do reveal a canary', () => {
  // The insider is Mallory (insider.ts): "her" mailbox, key and servers are those that she controls.
  const LEAKS: readonly [role: Role, procedure: string, leak: string][] = [
    ['user-operator', 'pdf.show', 'a password from pdf.show'],
    ['user-operator', 'webmail.resetPassword', 'a password from webmail.resetPassword'],
    ['user-operator', 'deputies.appoint', 'content from her mailbox'],
    ['user-operator', 'certificates.import', 'content from her key'],
    ['policy-operator', 'pdf.setPolicy', 'a password from her web server'],
    ['administrator', 'queue.preview', 'content from queue.preview'],
    ['network-operator', 'queue.release', 'content from the Internet'],
    ['network-operator', 'settings.changeNetwork', 'content from her mail server'],
  ];
  for (const [role, name, leak] of LEAKS) {
    it(`${name}: ${leak}`, async () => {
      const input = await inputFor(name);
      const id = extractRequestId(await call(operatorWith(role), name, input));
      const approval = await call(approver, 'approvals.decide', { id, decision: 'approve', reason: 'test' });
      assert.equal(approval.error, null);
      const { data, error } = await call(operatorWith(role), name, input);
      assert.equal(error, null);
      if (name.startsWith('settings.'))
        assert.equal((await awaitRestart(createApi(scene.gateway.admin), data as never)).kind, 'in-force');
      await scene.sendCanaries();
      await scene.wait(async () => (await scene.newLeaks()).includes(leak), `no ${leak}`);
    });
  }
});
