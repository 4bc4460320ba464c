/** The SCEP connector, against Debian's `scepserver` and a stand-in for NDES. */
import assert from 'node:assert/strict';
import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, afterEach, before, describe, it } from 'node:test';
import { fromBase64Url } from '#domain/kernel/canonical-json.ts';
import type { ExternalIssuer } from '#domain/pki/certificates/external-issuers.ts';
import { keyRecordDecider, keyStream } from '#domain/pki/keys/key-record.ts';
import { keyStorageSetting } from '#domain/pki/keys/key-storage-policy.ts';
import { readCertificateFile } from '#node/formats/crypto/key-file.ts';
import { readCertificate } from '#node/formats/crypto/x509/certificate.ts';
import { certificateAddresses } from '#node/formats/crypto/x509/mail-usage.ts';
import { scep } from '#node/pki/ca/connectors/scep.ts';
import { matchesCsr } from '#node/pki/ca/csr-response.ts';
import { type EnrolmentResult, requestFromIssuer } from '#node/pki/ca/external-enrolment.ts';
import { createRejectedPinStore } from '#node/pki/hsm/process/pin.ts';
import { createSessionPool } from '#node/pki/hsm/process/session-pool.ts';
import { createHsmToken } from '#node/pki/hsm/process/token.ts';
import { createProcessLog } from '#node/platform/runtime/log.ts';
import { execute, loadState } from '#node/storage/ledger/execute.ts';
import { freePort } from '#test/support/free-port.ts';
import { until } from '#test/support/gateway/until.ts';
import { type EnrollingGateway, enrollingGateway } from '#test/support/node/pki/ca/enrolling-gateway.ts';
import { NDES_USER, type NdesServer, ndesServer } from '#test/support/node/pki/ca/ndes-server.ts';
import { meta, SETTINGS } from '#test/support/node/pki/ca/scratch-gateway.ts';
import { softHsm } from '#test/support/node/pki/hsm/softhsm.ts';

let gateway: EnrollingGateway;
before(async () => {
  gateway = await enrollingGateway();
});
after(() => gateway?.stop());

const formatResult = (result: EnrolmentResult): string =>
  `${result.kind}: ${'why' in result ? result.why : ''}`;

describe('scepserver', () => {
  let depot: string;
  let server: ChildProcess;
  let issuer: ExternalIssuer;

  before(async () => {
    depot = mkdtempSync(join(tmpdir(), 'sealgate-scep-'));
    execFileSync('scepserver', ['ca', '-init', '-keySize', '2048', '-depot', depot]);
    const port = String(await freePort());
    const options = ['-depot', depot, '-port', port, '-challenge', 'sesame 7', '-allowrenew', '0'];
    server = spawn('scepserver', options, { stdio: 'ignore' });
    const fingerprint = readCertificateFile(readFileSync(join(depot, 'ca.pem')))[0]?.sha256;
    const url = `http://127.0.0.1:${port}/scep`;
    issuer = {
      domain: '*',
      protocol: 'scep',
      url,
      user: null,
      trust: null,
      fingerprint,
      secret: await gateway.seal('sesame 7'),
    };
    const isListening = async () => (await scep.test!(gateway.ports, issuer)).kind === 'connected';
    await until(isListening, 30_000, () => 'scepserver did not start');
  });
  after(() => {
    server?.kill();
    rmSync(depot, { recursive: true, force: true });
  });

  /** The stored request of a user for whom this server issued a certificate. It issues only for TLS clients. */
  async function captureRequest(address: string) {
    assert.equal(
      formatResult(await gateway.ask(issuer, address)),
      'refused: the CA issued an unusable certificate: it is not valid for signing email',
    );
    const stored = gateway.models.externalIssuing.getRequest(address);
    assert.ok(stored.status === 'refused');
    return {
      address,
      keyId: stored.keyId,
      csr: fromBase64Url(stored.request),
      resume: '',
      stored: stored.request,
    };
  }

  it('issues a certificate, and renews it in a request signed with the old one', async () => {
    const first = await captureRequest('ann@example.org');
    const issued = await scep.enrol(gateway.ports, issuer, { ...first, previous: null });
    assert.ok(issued.kind === 'issued', JSON.stringify(issued));
    const certificate = readCertificate(issued.certificates[0]!);
    assert.ok(matchesCsr(first.stored, certificate));
    assert.deepEqual(certificateAddresses(certificate), ['ann@example.org']);

    const next = await captureRequest('ann.new@example.org');
    const unwrapped: string[] = [];
    const { keys } = gateway.ports;
    const spy: typeof keys = Object.create(keys, {
      sign: { value: keys.sign.bind(keys) },
      openToken: { value: keys.openToken.bind(keys) },
      unwrapRsa: {
        value(request: Parameters<typeof keys.unwrapRsa>[0]) {
          unwrapped.push(request.keyId);
          return keys.unwrapRsa(request);
        },
      },
    });
    const previous = { keyId: first.keyId, certificate };
    const renewed = await scep.enrol({ ...gateway.ports, keys: spy }, issuer, { ...next, previous });
    assert.ok(renewed.kind === 'issued', JSON.stringify(renewed));
    assert.ok(matchesCsr(next.stored, readCertificate(renewed.certificates[0]!)));
    assert.deepEqual(unwrapped, [first.keyId]);
  });

  it('rejects a wrong challenge password', async () => {
    const wrongPassword = { ...issuer, secret: await gateway.seal('wrong') };
    assert.match(
      formatResult(await gateway.ask(wrongPassword, 'bea@example.org')),
      /^refused: .*check the challenge password/,
    );
  });

  it('gets no request unless its CA has the pinned fingerprint', async () => {
    const result = await gateway.ask({ ...issuer, fingerprint: '0'.repeat(64) }, 'cid@example.org');
    assert.match(formatResult(result), /^waits: .*does not have the configured fingerprint/);
    assert.deepEqual(
      readdirSync(depot).filter((name) => name.startsWith('cid')),
      [],
    );
  });
});

describe('NDES', () => {
  let server: NdesServer;
  let issuer: ExternalIssuer;
  const requestCertificate = (user: string, by = issuer) => gateway.ask(by, `${user}@example.org`);
  /** RFC 8894 §3.2.1.2. */
  const MESSAGE_TYPES: Record<string, string> = { 17: 'RenewalReq', 19: 'PKCSReq', 20: 'CertPoll' };
  const receivedTypes = () => server.messages.map(({ type }) => MESSAGE_TYPES[type]);

  before(async () => {
    server = await ndesServer();
    const { url, challengeUrl, trust } = server;
    const user = { name: NDES_USER.name, password: await gateway.seal(NDES_USER.password) };
    issuer = {
      domain: '*',
      protocol: 'scep',
      url,
      challengeUrl,
      trust,
      user,
      fingerprint: server.fingerprintOf('issuing'),
    };
  });
  afterEach(() => {
    server.reset();
    server.messages.length = 0;
  });
  after(() => server?.close());

  it('issues through its RA with a one-time password, and renews without one', async () => {
    const first = await requestCertificate('dan');
    assert.ok(first.kind === 'issued', formatResult(first));
    assert.equal(
      gateway.models.users.findEnrolled('dan@example.org')?.smime?.signature.certificate,
      first.certificate,
    );
    assert.match(server.messages[0]!.csr, /Digital Signature, Key Encipherment/);
    assert.ok(gateway.models.certificates.get(server.fingerprintOf('root')));
    assert.equal((await requestCertificate('dan')).kind, 'issued');
    assert.deepEqual(receivedTypes(), ['PKCSReq', 'RenewalReq']);
    assert.doesNotMatch(server.messages[1]!.csr, /challengePassword/);
  });

  it('gets an initial enrolment request if it rejects the renewal', async () => {
    await requestCertificate('eli');
    server.behaviour.allowsRenewal = false;
    assert.equal((await requestCertificate('eli')).kind, 'issued');
    assert.deepEqual(receivedTypes(), ['PKCSReq', 'RenewalReq', 'PKCSReq']);
  });

  it('is polled in the same transaction until the request is approved', async () => {
    for (const _ of ['enrolment', 'renewal']) {
      server.behaviour.needsApproval = true;
      assert.equal(formatResult(await requestCertificate('fay')), 'waits: ');
      assert.equal(formatResult(await requestCertificate('fay')), 'waits: ');
      server.behaviour.needsApproval = false;
      assert.equal((await requestCertificate('fay')).kind, 'issued');
    }
    assert.deepEqual(receivedTypes(), [
      'PKCSReq',
      'CertPoll',
      'CertPoll',
      'RenewalReq',
      'CertPoll',
      'CertPoll',
    ]);
    assert.equal(new Set(server.messages.map(({ transaction }) => transaction)).size, 2);
  });

  it('gets GET requests if it does not advertise POST, and can be pinned by its root', async () => {
    server.behaviour.capabilities = '';
    assert.equal(
      (await requestCertificate('gus', { ...issuer, fingerprint: server.fingerprintOf('root') })).kind,
      'issued',
    );
    assert.equal(server.messages[0]?.method, 'GET');
  });

  it('has its response rejected if the signer or the nonce is wrong', async () => {
    server.behaviour.signer = 'tls';
    assert.equal(
      formatResult(await requestCertificate('hal')),
      "waits: the server's response is not signed by the CA or its RA",
    );
    Object.assign(server.behaviour, { signer: 'ra-sign', echoesNonce: false });
    assert.equal(
      formatResult(await requestCertificate('hal')),
      "waits: the server's response belongs to another request",
    );
  });

  it('still issues if it also offers a certificate from outside the pinned CA, which is ignored', async () => {
    server.behaviour.offered.unshift('tls');
    assert.equal((await requestCertificate('ida')).kind, 'issued');
    assert.ok(!gateway.models.certificates.get(server.fingerprintOf('tls')));
  });

  it('issues and renews for keys in an HSM', async (t) => {
    const soft = softHsm();
    const { settings } = soft.makeToken('gateway-1');
    const pool = createSessionPool(settings, 1);
    const limits = { timeoutMs: 20_000, sessionsMax: 1, log: createProcessLog('test') };
    const rejectedPins = createRejectedPinStore(join(soft.folder, 'refused'));
    const withHsm = await enrollingGateway(
      createHsmToken(pool, { pin: settings.pin, rejectedPins, ...limits }),
    );
    t.after(async () => {
      await withHsm.stop();
      await pool.stop();
      soft.remove();
    });
    const { ledger } = withHsm.ports;
    const choice = { authorities: false, signing: true, decryption: true, dkim: false };
    await execute(ledger, keyStorageSetting, keyStorageSetting.stream, { value: choice, at: 1 }, meta());
    const user = { name: NDES_USER.name, password: await withHsm.seal(NDES_USER.password) };
    for (const _ of ['enrolment', 'renewal']) {
      const result = await withHsm.ask({ ...issuer, user }, 'kim@example.org');
      assert.ok(result.kind === 'issued', formatResult(result));
      const keyId = withHsm.models.certificates.get(result.certificate)?.facts.keyId ?? '';
      const key = await loadState(ledger, keyRecordDecider, keyStream(keyId));
      assert.ok(key.status !== 'absent' && key.facts.resident);
    }
    assert.deepEqual(receivedTypes(), ['PKCSReq', 'RenewalReq']);
  });

  it('gets an RSA key even if users have elliptic-curve keys', async () => {
    const settings = { ...SETTINGS, userKey: { type: 'ec', curve: 'P-256' } } as const;
    const user = { address: 'lou@example.org', name: '', reuseRejectedKey: false };
    const result = await requestFromIssuer(
      gateway.ports,
      settings,
      issuer,
      user,
      meta({ atMs: gateway.ports.nowMs() }),
    );
    assert.equal(formatResult(result), 'issued: ');
  });

  it('explains why there is no one-time password', async () => {
    const user = { name: NDES_USER.name, password: await gateway.seal('wrong') };
    assert.match(
      formatResult(await requestCertificate('jan', { ...issuer, user })),
      /^waits: .*wrong user name or password$/,
    );
    server.behaviour.allowsBasic = false;
    assert.match(formatResult(await requestCertificate('jan')), /^waits: .*enable Basic authentication/);
  });
});
