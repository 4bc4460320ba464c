/** The supported etcd versions, their command lines and the allowed upgrades. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { buildCommandLine, type MemberStartOptions, startEnvironment } from '#consensus/etcd/command-line.ts';
import {
  checkUpgrade,
  checkVersion,
  formatEtcdVersion,
  PATCH_RECOMMENDED,
  parseEtcdVersion,
} from '#consensus/etcd/version-rules.ts';

const version = (text: string) => parseEtcdVersion(text)!;

describe('the etcd version', () => {
  it("is parsed from the program's output", () => {
    const printed =
      'etcd Version: 3.4.23\nGit SHA: Not provided (use ./build instead of go build)\nGo Version: go1.19.8\n';
    assert.deepEqual(parseEtcdVersion(printed), { major: 3, minor: 4, patch: 23 });
    assert.equal(formatEtcdVersion(version('3.6.0-rc.1')), '3.6.0');
    for (const invalid of ['', 'Go Version: go1.19.8', '3.5', 'x3.5.1', '3.5.99999'])
      assert.equal(parseEtcdVersion(invalid), null);
  });

  for (const [verdict, versions] of [
    ['refused', ['2.3.8', '3.3.27', '3.4.0', '3.4.21', '3.5.0', '3.5.5', '4.0.0']],
    ['warned', ['3.4.22', '3.4.23', '3.4.99', '3.5.6', '3.5.32', '3.6.0', '3.6.13', '3.7.0', '3.8.0']],
    ['ok', ['3.5.99', ...[...PATCH_RECOMMENDED].map(([minor, patch]) => `3.${minor}.${patch}`)]],
  ] as const)
    it(`gets the verdict "${verdict}" if it is one of ${versions.join(', ')}`, () => {
      for (const text of versions) {
        const checked = checkVersion(version(text));
        assert.equal(checked.verdict, verdict, text);
        if (checked.verdict !== 'ok') assert.match(checked.reason, new RegExp(text.replaceAll('.', '\\.')));
      }
    });

  for (const { cluster, lastRun, to, expected } of [
    { cluster: '3.4', lastRun: '3.4.23', to: '3.5.34', expected: /^ok/ },
    { cluster: '3.4', lastRun: 'unknown', to: '3.5.34', expected: /^ok/ },
    { cluster: '3.4', lastRun: '3.5.34', to: '3.4.23', expected: /^ok/ },
    { cluster: '3.5', lastRun: '3.5.34', to: '3.5.6', expected: /^ok/ },
    { cluster: '3.5', lastRun: '3.5.26', to: '3.6.16', expected: /^ok/ },
    { cluster: '3.5', lastRun: '3.6.14', to: '3.6.16', expected: /^ok/ },
    { cluster: '3.6', lastRun: '3.6.11', to: '3.7.2', expected: /^ok/ },
    { cluster: '3.4', lastRun: '3.4.23', to: '3.6.16', expected: /upgrade all members to 3.5 first/ },
    { cluster: '3.4', lastRun: '3.5.34', to: '3.6.16', expected: /upgrade all members to 3.5 first/ },
    { cluster: '3.5', lastRun: '3.5.25', to: '3.6.16', expected: /run 3.5.26 or a later patch/ },
    { cluster: '3.5', lastRun: '3.4.40', to: '3.6.16', expected: /run 3.5.26 or a later patch/ },
    { cluster: '3.5', lastRun: 'unknown', to: '3.6.16', expected: /run 3.5.26 or a later patch/ },
    { cluster: '3.6', lastRun: '3.6.10', to: '3.7.2', expected: /run 3.6.11 or a later patch/ },
    { cluster: '3.5', lastRun: '3.5.34', to: '3.4.23', expected: /install 3.5 again/ },
    { cluster: '3.7', lastRun: '3.7.2', to: '4.7.0', expected: /install 3.7 again/ },
  ] as const)
    it(`${expected.test('ok') ? 'may' : 'may not'} change from ${lastRun} to ${to} in a ${cluster} cluster`, () => {
      const data = { cluster: version(`${cluster}.0`), lastRun: parseEtcdVersion(lastRun) };
      const result = checkUpgrade(data, version(to));
      assert.match(result.verdict === 'refused' ? result.reason : result.verdict, expected);
    });
});

const START: MemberStartOptions = {
  self: { name: 'a-00112233', peerUrl: 'https://a.example:2380' },
  members: [
    { name: 'a-00112233', peerUrl: 'https://a.example:2380' },
    { name: 'b-44556677', peerUrl: 'https://b.example:2380' },
  ],
  state: 'existing',
  token: 'sealgate-c1-gen2',
  dataFolder: '/data/etcd/gen2',
  listenPeer: 'https://10.0.0.1:2380',
  listenClient: 'https://10.0.0.1:2379',
  clientUrl: 'https://a.example:2379',
  files: {
    clientCa: 'client-ca.crt',
    serverCertificate: 'server.crt',
    serverKey: 'server.key',
    peerCa: 'peer-ca.crt',
    peerCertificate: 'peer.crt',
    peerKey: 'peer.key',
  },
  heartbeatMs: 150,
  quotaBytes: 2_147_483_648,
  corruptCheck: true,
};

describe('the command line', () => {
  const commandLine = (text: string, start = START): string =>
    buildCommandLine(version(text), start).join(' ');

  it('names the cluster, the addresses, both CAs and the limits', () => {
    const command = commandLine('3.5.33');
    for (const part of [
      '--name a-00112233',
      '--initial-cluster a-00112233=https://a.example:2380,b-44556677=https://b.example:2380',
      '--initial-cluster-state existing --initial-cluster-token sealgate-c1-gen2',
      '--client-cert-auth --trusted-ca-file client-ca.crt',
      '--peer-client-cert-auth --peer-trusted-ca-file peer-ca.crt',
      '--heartbeat-interval 150 --election-timeout 1500',
      '--quota-backend-bytes 2147483648',
      '--pre-vote --strict-reconfig-check',
      '--enable-grpc-gateway=false',
    ])
      assert.ok(command.includes(part), part);
  });

  it('uses the flag names of the given version', () => {
    for (const old of ['3.4.23', '3.5.33']) {
      assert.match(commandLine(old), /--enable-v2=false/);
      assert.match(commandLine(old), /--experimental-corrupt-check-time 6h/);
    }
    for (const recent of ['3.6.14', '3.7.1', '3.8.0']) {
      assert.doesNotMatch(commandLine(recent), /experimental|enable-v2/);
      assert.match(commandLine(recent), / --corrupt-check-time 6h/);
      assert.match(commandLine(recent), / --peer-skip-client-san-verification/);
    }
    assert.doesNotMatch(commandLine('3.5.33', { ...START, corruptCheck: false }), /corrupt/);
  });

  it('never forces a new cluster or disables sync', () => {
    for (const text of ['3.4.23', '3.5.33', '3.6.14', '3.7.1'])
      assert.doesNotMatch(commandLine(text), /force|unsafe/);
  });

  it('rejects a member name that etcd would misread', () => {
    for (const name of ['', 'a,b=https://c', '-a', 'a b', 'a=b'])
      assert.throws(() => commandLine('3.5.33', { ...START, self: { ...START.self, name } }), RangeError);
  });

  it('allows 3.4 to run on architectures other than amd64', () => {
    assert.deepEqual(startEnvironment(version('3.4.23'), 'arm64'), { ETCD_UNSUPPORTED_ARCH: 'arm64' });
    assert.deepEqual(startEnvironment(version('3.4.23'), 'x64'), {});
    assert.deepEqual(startEnvironment(version('3.5.33'), 'arm64'), {});
  });
});
