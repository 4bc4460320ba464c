/** Port clients and handlers. The expected errors below make the type check fail if a wrong call ever compiles. */

import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { z } from 'zod';
import { GET_OUTLINE } from '#node/admin/features/mail/queue/queue-protocol.ts';
import type { PeerClient } from '#node/cluster/peer/link/peer-client.ts';
import type { PeerRoute } from '#node/cluster/peer/link/peer-route.ts';
import type { PeerProxyClient } from '#node/cluster/peer/peer-proxy-client.ts';
import { peerHandler, sendRequest } from '#node/cluster/requests/gateway-requests.ts';
import type { callGateway } from '#node/cluster/shadow/protocol/call-gateway.ts';
import type { CallMain, MainPort } from '#node/mail/pipeline/contracts/requests.ts';
import type { ProtectPool } from '#node/mail/protect/spool/protect-pool.ts';
import type { ServerClient } from '#node/mail/send/webmail/server-client.ts';
import type { FrontEndParent, SessionHandle } from '#node/partners/webmail/front-end/front-end-calls.ts';
import type { callSession } from '#node/partners/webmail/front-end/session-proxy.ts';
import type { SessionParent } from '#node/partners/webmail/session/session-calls.ts';
import type { SessionPool } from '#node/pki/hsm/process/session-pool.ts';
import type { KeysPort } from '#node/pki/keys/port.ts';
import type { IpcClient } from '#node/platform/ipc/client.ts';
import {
  callHandlers,
  type Handlers,
  type Methods,
  portClient,
  withOverrides,
} from '#node/platform/ipc/port.ts';
import { startIpcServer } from '#node/platform/ipc/server.ts';
import { type RequestSchemas, validatedCalls } from '#node/platform/ipc/validated-calls.ts';
import type { LedgerCalls, LedgerStreams } from '#node/storage/ledger/wire.ts';

interface Greeter {
  greet(request: { name: string; title?: string | undefined }): string;
  count(): number;
}

// These functions are only compiled, never called.

async function sockets(ledger: IpcClient<LedgerCalls, LedgerStreams>, keys: KeysPort): Promise<void> {
  (await ledger.call('vaultGet', { name: 'a' })) satisfies Uint8Array | null;
  // @ts-expect-error: no such method.
  await ledger.call('vaultGte', { name: 'a' });
  // @ts-expect-error: no such field.
  await ledger.call('vaultGet', { nmae: 'a' });
  // @ts-expect-error: it takes no request.
  await ledger.call('purge', { name: 'a' });
  // @ts-expect-error: the result may be null.
  (await ledger.call('vaultGet', { name: 'a' })) satisfies Uint8Array;
  // @ts-expect-error: a call is not a stream.
  ledger.stream('status', null, () => {});
  // @ts-expect-error: the handler of another method.
  ({ ...keys, sign: keys.mac }) satisfies Handlers<KeysPort>;
  const onError = (): void => {};
  // @ts-expect-error: a server must name its port.
  await startIpcServer('socket', { calls: { count: () => 1 }, onError });
  // @ts-expect-error: a handler is missing.
  await startIpcServer<Greeter>('socket', { calls: { count: () => 1 }, onError });
  await startIpcServer<Greeter>('socket', {
    // @ts-expect-error: a handler that the port does not allow.
    calls: { greet: () => '', count: () => 1, erase() {} },
    onError,
  });
}

function tables(): void {
  // @ts-expect-error: a method is missing.
  ({ greet: true }) satisfies Methods<Greeter>;
  type Schema = RequestSchemas<Greeter>['greet'];
  const title = z.string().optional();
  z.strictObject({ name: z.string(), title }) satisfies Schema;
  // @ts-expect-error: a field has the wrong type.
  z.strictObject({ name: z.number(), title }) satisfies Schema;
  // @ts-expect-error: it would reject a request that has the optional field.
  z.strictObject({ name: z.string() }) satisfies Schema;
}

async function threads(callMain: CallMain): Promise<void> {
  // @ts-expect-error: the request of another method.
  await callMain('partnerKey', { ids: [] });
  withOverrides<MainPort>(callMain, { areKeysStored: () => true });
  // @ts-expect-error: the wrong result.
  withOverrides<MainPort>(callMain, { areKeysStored: () => 'yes' });
}

async function webmail(session: SessionParent, frontEnd: FrontEndParent, link: ServerClient): Promise<void> {
  // @ts-expect-error: no such method.
  await session.setNwe({ name: 'a', isUnread: true });
  // @ts-expect-error: no such field.
  await session.setUnread({ nmae: 'a', isUnread: true });
  // @ts-expect-error: its request is empty.
  await session.listItems({ name: 'a' });
  // @ts-expect-error: only a session may call it.
  await frontEnd.closeAccount({});
  // @ts-expect-error: the route has another placeholder.
  await link.getReplicationCursor({ params: { name: 'a' } });
}

async function signIn(call: typeof callSession, session: SessionHandle): Promise<void> {
  // @ts-expect-error: the form is incomplete.
  await call(session, 'open', { address: 'a' });
}

async function gateways(others: PeerProxyClient): Promise<void> {
  // @ts-expect-error: no such field.
  await sendRequest(others, 'node', GET_OUTLINE, { id: 'a' });
  // @ts-expect-error: the response of another request.
  peerHandler(GET_OUTLINE, () => ({ candidates: [] }));
}

async function jobs(pool: ProtectPool, sessions: SessionPool): Promise<void> {
  const result = await pool.run({ spoolId: 'a', path: 'a' }, 'dedicated');
  if (result.kind === 'done') result.report.report.spoolId satisfies string;
  const outline = await pool.run({ outline: 'a' }, 'dedicated');
  // @ts-expect-error: the result of another kind of job.
  outline satisfies typeof result;
  // @ts-expect-error: no such field.
  await pool.run({ spoolId: 'a', path: 'a', agian: true }, 'dedicated');
  await sessions.run({ operation: 'logIn', request: { pin: 'a', isManual: true } }, 1);
  // @ts-expect-error: the request of another operation.
  await sessions.run({ operation: 'sign', request: { pin: 'a', isManual: true } }, 1);
}

async function peers(
  client: PeerClient,
  call: typeof callGateway,
  handle: PeerRoute['handle'],
): Promise<void> {
  await client.request('node', { method: 'GET', path: '/drain', timeoutMs: 1 });
  // @ts-expect-error: no such route.
  await client.request('node', { method: 'GET', path: '/drains', timeoutMs: 1 });
  // @ts-expect-error: the route has another method.
  await client.request('node', { method: 'PUT', path: '/drain', timeoutMs: 1 });
  // @ts-expect-error: no such route.
  ({ method: 'GET', prefix: 'drains', handle }) satisfies PeerRoute;
  await call(client, 'node', 'held', { epoch: 1 }, { segment: 'all' });
  // @ts-expect-error: no such method.
  await call(client, 'node', 'hold', { epoch: 1 });
  // @ts-expect-error: a field is missing.
  await call(client, 'node', 'take', { epoch: 1 });
  // @ts-expect-error: the path segment of another method.
  await call(client, 'node', 'take', { epoch: 1, ids: [] }, { segment: 'all' });
}

void [sockets, tables, threads, webmail, signIn, gateways, jobs, peers];

describe('a port client', () => {
  const echo = async (method: string, request: unknown) => ({ method, request });
  const client = portClient<Greeter>({ greet: true, count: true }, echo);

  it('sends the name of each method, and null if there is no request', async () => {
    assert.deepEqual(await client.greet({ name: 'Ada' }), { method: 'greet', request: { name: 'Ada' } });
    assert.deepEqual(await client.count(), { method: 'count', request: null });
  });

  it('can be awaited and spread', async () => {
    assert.equal(await Promise.resolve(client), client);
    assert.deepEqual(Object.keys({ ...client }), ['greet', 'count']);
  });
});

describe('handlers', () => {
  const greeter: Handlers<Greeter> = { greet: ({ name }) => `Hello, ${name}`, count: () => 1 };

  it('reject the names of inherited properties as unknown requests', async () => {
    const call = callHandlers<Greeter>(greeter) as (method: string, request: null) => Promise<unknown>;
    for (const method of ['constructor', 'toString', '__proto__', 'then'])
      await assert.rejects(call(method, null), /unknown request/);
  });

  it('can be overridden one by one', async () => {
    const call = withOverrides<Greeter>(callHandlers<Greeter>(greeter), { count: () => 2 });
    assert.equal(await call('count', null), 2);
    assert.equal(await call('greet', { name: 'Ada' }), 'Hello, Ada');
  });

  it('that throw make the call reject', async () => {
    const call = callHandlers<Greeter>({ ...greeter, count: () => assert.fail('cannot count') });
    const result = call('count', null);
    await assert.rejects(result, /cannot count/);
  });

  it('with schemas serve only those methods, and only valid requests', async () => {
    const greet = z.strictObject({ name: z.string().max(3), title: z.string().optional() });
    const calls = validatedCalls<Pick<Greeter, 'greet'>>({ greet }, greeter);
    assert.deepEqual(Object.keys(calls), ['greet']);
    assert.equal(await calls.greet({ name: 'Ada' }), 'Hello, Ada');
    await assert.rejects(async () => calls.greet({ name: 'Grace' }), {
      code: 'malformed',
      message: 'malformed',
    });
  });
});
