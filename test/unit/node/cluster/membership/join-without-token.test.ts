/** A gateway without an HSM tries to join a cluster whose key is stored in HSMs. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { it } from 'node:test';
import { KEY_STORE_STREAM, type KeyStoreCommand, keyStoreDecider } from '#domain/cluster/master-key-store.ts';
import { type AdmissionPorts, admitMember } from '#node/cluster/membership/join/admission.ts';
import { issueToken, parseJoinToken } from '#node/cluster/membership/join/join-token.ts';
import { joinRequestSchema } from '#node/cluster/membership/join-protocol.ts';
import { RELEASE } from '#node/platform/runtime/version.ts';
import { execute } from '#node/storage/ledger/execute.ts';
import { GatewaysProjection } from '#projections/gateways.ts';
import { FakeQuorum } from '#test/support/consensus/fake-quorum.ts';
import { memoryLedger } from '#test/support/node/pki/keys/running-keys.ts';

const atMs = Date.UTC(2026, 10, 23);
const randomText = (bytes: number): string => randomBytes(bytes).toString('base64url');

it('a gateway without an HSM is rejected with the reason before it is admitted, and can reuse its join token', async () => {
  const ledger = memoryLedger();
  const commands: KeyStoreCommand[] = [
    {
      type: 'PublishToken',
      node: 'gateway-1',
      token: 'pkcs11:token=1',
      wrappingKey: 'a2V5',
      trusts: [],
      at: atMs,
    },
    { type: 'BeginKeyMove', to: 'token', gateways: ['gateway-1'], at: atMs },
    { type: 'EndKeyMove', number: 1, at: atMs },
  ];
  for (const command of commands) {
    const meta = { requestId: command.type, actor: 'operator/admin', reason: 'a test', atMs };
    await execute(ledger, keyStoreDecider, KEY_STORE_STREAM, command, meta);
  }
  const quorum = new FakeQuorum().client();
  const tokenOptions = { role: 'gateway', by: 'operator/admin', reason: 'a test', atMs } as const;
  const token = parseJoinToken((await issueToken(quorum, 'a'.repeat(64), tokenOptions)).text)!;
  const ports = {
    quorum,
    ledger,
    administration: null,
    gateways: new GatewaysProjection(),
    nowMs: () => atMs,
    file: { engine: 'external' },
    keys: {},
  } as unknown as AdmissionPorts;
  const requestJoin = (more: object) => {
    const request = {
      v: 1,
      tokenId: token.id,
      secret: token.secret,
      witness: false,
      node: 'gateway-2',
      name: 'gw-2',
      version: RELEASE,
      atMs,
      publicKey: 'a2V5',
      nodeKey: randomText(32),
      publicKeys: {},
      site: '',
      peerAddress: 'gw-2:1',
      etcdClient: 'https://gw-2:2',
      etcdPeer: 'https://gw-2:3',
      reads: 1000,
    };
    return admitMember(ports, joinRequestSchema.parse({ ...request, ...more }));
  };
  assert.deepEqual(await requestJoin({}), { kind: 'refused', refusal: 'no-security-module', detail: '' });
  // With an HSM, it gets as far as the next error.
  const withHsm = await requestJoin({ hasToken: true });
  assert.deepEqual(withHsm, { kind: 'refused', refusal: 'other-engine', detail: 'external' });
});
