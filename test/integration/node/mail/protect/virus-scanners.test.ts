/** Messages go from a worker's client through the scanner calls to real clamd, c-icap and rspamd. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { after, before, describe, it, type TestContext } from 'node:test';
import { gzipSync } from 'node:zlib';
import { octetsOf } from '#domain/formats/mime/octets.ts';
import { entityOf } from '#node/mail/protect/pipeline/content/content.ts';
import { scanItemsOf } from '#node/mail/protect/pipeline/scan/scan-items.ts';
import { scanMessage } from '#node/mail/protect/pipeline/scan/scan-message.ts';
import { scanSettings, sizeLimitOf } from '#node/platform/config/scan-settings.ts';
import { connectTls } from '#node/platform/fetch/connect-tls.ts';
import { scanClient } from '#node/platform/fetch/scanners/client.ts';
import { serveScanners } from '#node/platform/fetch/scanners/scanners.ts';
import { ipcServer } from '#node/platform/ipc/server.ts';
import { freePort } from '../../../../support/free-port.ts';
import { type OpensslPartner, opensslPartner } from '../../../../support/gateway/openssl.ts';
import { until } from '../../../../support/gateway/until.ts';
import {
  RSPAMD_PASSWORD,
  runCIcap,
  runClamd,
  runRspamd,
  type ScannerProgram,
  VIRUS,
  VIRUS_NAME,
} from '../../../../support/gateway/virus-scanners.ts';

let clamd: ScannerProgram;
let icap: ScannerProgram;
let rspamd: ScannerProgram;
let bob: OpensslPartner;

before(async () => {
  bob = opensslPartner('bob@partner.example');
  clamd = await runClamd();
  icap = await runCIcap(clamd);
  rspamd = await runRspamd(clamd);
  writeFileSync(`${rspamd.folder}/password`, `${RSPAMD_PASSWORD}\n`);
});
after(async () => {
  await Promise.all([rspamd, icap, clamd].map((program) => program?.remove()));
  bob?.remove();
});

const SCANNERS = {
  'clamd by TCP': () => ({ type: 'clamd', server: `127.0.0.1:${clamd.port}` }),
  'clamd by its socket': () => ({ type: 'clamd', socket: `${clamd.folder}/clamd.sock` }),
  'c-icap': () => ({ type: 'icap', server: `icap://127.0.0.1:${icap.port}/avscan` }),
  'c-icap without 204': () => ({ type: 'icap', server: `icap://127.0.0.1:${icap.port}/echoing` }),
  rspamd: () => ({
    type: 'rspamd',
    server: `http://127.0.0.1:${rspamd.port}`,
    passwordFile: `${rspamd.folder}/password`,
  }),
};

const file = (name: string, bytes: Buffer | string): string =>
  `Content-Type: application/octet-stream; name=${name}\r\nContent-Transfer-Encoding: base64\r\n\r\n${Buffer.from(bytes).toString('base64').replace(/.{76}/g, '$&\r\n')}\r\n`;
const mixed = (part: string): string =>
  `Content-Type: multipart/mixed; boundary=b\r\n\r\n--b\r\nContent-Type: text/plain\r\n\r\nHello\r\n--b\r\n${part}--b--\r\n`;
const large = (bytes: number, end: string): string =>
  mixed(file('scan.bin', Buffer.concat([randomBytes(bytes), Buffer.from(end)])));

async function connectTo(t: TestContext, ...rows: object[]) {
  const { scanners } = scanSettings.parse({ scanners: rows });
  const { calls, check } = serveScanners(scanners, (host, port) => connectTls({ host, port }));
  const fetchSocket = `${clamd.folder}/${randomBytes(4).toString('hex')}`;
  const server = await ipcServer(fetchSocket, { calls: { ...calls }, onFault: assert.ifError });
  const client = scanClient({ fetchSocket });
  t.after(() => {
    client.close();
    return server.close();
  });
  const envelope = {
    ...{ sender: 'bob@partner.example', recipients: ['jörg@example.org'] },
    ...{ peerAddress: '192.0.2.1', helo: 'mx.partner.example', isInside: false },
  };
  async function scan(entity: string) {
    const mail = entityOf(octetsOf(Buffer.from(`X-First: 1\r\nSubject: Results\r\n${entity}`, 'latin1')));
    assert.ok(mail);
    const items = await scanItemsOf(mail, clamd.folder, Math.max(...scanners.map(sizeLimitOf)));
    const { scanners: _, ...findings } = await scanMessage(items, envelope, { scanners, client });
    return findings;
  }
  return { scan, client, check };
}

/** A server that gives every connection this reply once the request has ended, and hangs up. */
async function standIn(t: TestContext, reply: string, version = ''): Promise<string> {
  const server = createServer((socket) => {
    socket.on('error', () => {});
    socket.on('data', (data) => data.includes('zVERSION') && socket.end(version));
    socket.on(
      'data',
      (data) => /(?:\0{4}|0\r\n\r\n|--b--\r\n)$/.test(data.toString('latin1')) && socket.end(reply),
    );
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  t.after(() => server.close());
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

for (const [name, scanner] of Object.entries(SCANNERS))
  describe(name, () => {
    it('tells clean messages from infected ones, small and large', async (t) => {
      const { scan, client } = await connectTo(t, scanner());
      assert.deepEqual(await scan(mixed(file('letter.txt', 'Dear colleague'))), {});
      assert.deepEqual(await scan(mixed(file('letter.exe', VIRUS))), { virus: VIRUS_NAME });
      assert.deepEqual(await scan(large(1_200_000, 'nothing')), {});
      assert.deepEqual(await scan(large(1_200_000, VIRUS)), { virus: VIRUS_NAME });
      assert.deepEqual((await client.status())[0]?.counts, {
        clean: 4,
        infected: 2,
        unscannable: 0,
        failed: 0,
      });
      const [tested] = await client.test();
      assert.deepEqual([tested?.result, tested?.weaknesses], ['detects', []]);
    });

    it('does not call an archive with a password clean', async (t) => {
      const { scan } = await connectTo(t, scanner());
      writeFileSync(`${bob.folder}/letter.exe`, VIRUS);
      execFileSync('zip', ['-q', '-P', 'secret', 'letter.zip', 'letter.exe'], { cwd: bob.folder });
      const result = await scan(mixed(file('letter.zip', readFileSync(`${bob.folder}/letter.zip`))));
      assert.deepEqual(result, { unscannable: 'encrypted' });
    });

    it('reports an archive beyond its limits, and does not fail on it', async (t) => {
      const { scan } = await connectTo(t, scanner());
      let nested = Buffer.from(VIRUS.repeat(9));
      for (let level = 0; level < 30; level += 1) nested = gzipSync(nested);
      assert.deepEqual(await scan(mixed(file('a.gz', nested))), { unscannable: 'too-large' });
    });
  });

describe('content that a scanner cannot read', () => {
  const cms = (content: string, ...args: string[]): Buffer => bob.run(['cms', '-binary', ...args], content);
  const SIGN = ['-sign', '-signer', 'cert.pem', '-inkey', 'key.pem'];

  it('is unwrapped if it is signed', async (t) => {
    const { scan } = await connectTo(t, SCANNERS['clamd by TCP']());
    const signed = (content: string): string => cms(content, ...SIGN, '-nodetach').toString('latin1');
    assert.deepEqual(await scan(signed(signed(mixed(file('a.exe', VIRUS))))), { virus: VIRUS_NAME });
    assert.deepEqual(await scan(signed(mixed(file('a.txt', 'Dear colleague')))), {});
    assert.deepEqual(await scan(cms(mixed(file('a.txt', 'Dear')), ...SIGN).toString('latin1')), {});
    // Streaming splits the content into segments of 4096 bytes, here in the middle of the signature.
    const document = cms(`${'.'.repeat(4080)}${VIRUS}`, ...SIGN, '-nodetach', '-stream', '-outform', 'DER');
    assert.deepEqual(await scan(mixed(file('a.pdf.p7m', document))), { virus: VIRUS_NAME });
  });

  it('is unscannable if it is encrypted, and the rest is still scanned', async (t) => {
    const { scan } = await connectTo(t, SCANNERS['clamd by TCP']());
    const encrypted = cms(file('a.exe', VIRUS), '-encrypt', '-aes256', 'cert.pem').toString('latin1');
    assert.deepEqual(await scan(encrypted), { unscannable: 'encrypted' });
    const both = mixed(`${encrypted}\r\n--b\r\n${file('a.exe', VIRUS)}`);
    assert.deepEqual(await scan(both), { unscannable: 'encrypted', virus: VIRUS_NAME });
  });

  it('does not include the header of an encrypted message that a bounce quotes', async (t) => {
    const { scan } = await connectTo(t, SCANNERS['clamd by TCP']());
    const header = 'Message-ID: <a@example.org>\r\nContent-Type: multipart/encrypted; boundary=e\r\n';
    assert.deepEqual(await scan(mixed(`Content-Type: text/rfc822-headers\r\n\r\n${header}\r\n\r\n`)), {});
  });

  it("is unscannable past our size limit or the scanner's", async (t) => {
    const limited = await connectTo(t, { ...SCANNERS['clamd by TCP'](), sizeBytesMax: 1000 });
    assert.deepEqual(await limited.scan(large(1000, VIRUS)), { unscannable: 'too-large' });
    const { scan } = await connectTo(t, SCANNERS['clamd by TCP']());
    // clamd hangs up at once, so a write can fail before its response is read. The message then waits.
    const outcome = await scan(large(6_000_000, VIRUS)).then(
      ({ unscannable }) => unscannable,
      (error) => error.message,
    );
    assert.match(String(outcome), /^too-large$|EPIPE|ECONNRESET/);
  });
});

describe("a file that ClamAV's own parser misses", () => {
  const packed = gzipSync(VIRUS.repeat(9));
  const infected = file('a.gz', packed);
  const multipart = (type: string, ...parts: string[]): string =>
    `Content-Type: multipart/${type}; boundary=${type}\r\n\r\n${parts.map((part) => `--${type}\r\n${part}`).join('')}--${type}--\r\n`;
  const forwarded = `Thread-Topic: Results\r\n${multipart('related', infected)}`;
  const attribute = (level: number, id: number, data: Buffer): Buffer => {
    const bytes = Buffer.concat([Buffer.alloc(9, level), data, Buffer.alloc(2)]);
    bytes.writeUInt32LE(id, 1);
    bytes.writeUInt32LE(data.length, 5);
    bytes.writeUInt16LE(data.reduce((sum, byte) => sum + byte, 0) & 0xffff, bytes.length - 2);
    return bytes;
  };
  const winmail = Buffer.concat([
    Buffer.from('789f3e220100', 'hex'),
    attribute(2, 0x69002, Buffer.from('0100ffffffff0000000000000000', 'hex')),
    attribute(2, 0x18010, Buffer.from('a.eml\0')),
    attribute(2, 0x6800f, Buffer.from(forwarded)),
  ]);
  const pieces = [packed.subarray(0, 10), packed.subarray(10)].map((piece) => piece.toString('base64'));
  const calendar = `BEGIN:VCALENDAR\r\nATTACH;ENCODING=BASE64;VALUE=BINARY:${packed.toString('base64')}\r\n`;

  for (const [where, entity] of Object.entries({
    'an attached message': mixed(`Content-Type: message/rfc822\r\n\r\n${forwarded}`),
    'an attached message with UTF-8 fields': mixed(`Content-Type: message/global\r\n\r\n${forwarded}`),
    'a saved message': mixed(file('a.eml', forwarded)),
    'a saved message in winmail.dat': mixed(file('winmail.dat', winmail)),
    'the epilogue of an attached message': mixed(
      `Content-Type: message/rfc822\r\n\r\nThread-Topic: Results\r\n${multipart('related', '\r\nHello\r\n')}--related\r\n${infected}`,
    ),
    'the place of a signature': multipart('signed', '\r\nHello\r\n', infected),
    'an invitation': mixed(`Content-Type: text/calendar\r\n\r\n${calendar}`),
    'base64 with padding in the middle': mixed(`${file('a.gz', '')}${pieces.join('\r\n')}\r\n`),
  }))
    it(`is found in ${where}`, async (t) => {
      const { scan } = await connectTo(t, SCANNERS['clamd by TCP']());
      assert.deepEqual(await scan(entity), { virus: VIRUS_NAME });
    });

  it('is found in a message that is too large as a whole', async (t) => {
    const { scan } = await connectTo(t, { ...SCANNERS['clamd by TCP'](), sizeBytesMax: 2000 });
    const result = await scan(multipart('mixed', file('padding', randomBytes(2000)), infected));
    assert.deepEqual(result, { unscannable: 'too-large', virus: VIRUS_NAME });
  });

  it('makes a fragment unscannable', async (t) => {
    const { scan } = await connectTo(t, SCANNERS['clamd by TCP']());
    const fragment = `Content-Type: message/partial; id=a; number=1\r\n\r\n${infected}`;
    assert.deepEqual(await scan(fragment), { unscannable: 'unsupported' });
  });
});

describe('a scanner that responds', () => {
  it('is not believed if it calls unreadable files clean', async (t) => {
    const silent = await runClamd('no');
    t.after(() => silent.remove());
    const row = { type: 'clamd', server: `127.0.0.1:${silent.port}` };
    const { scan, client } = await connectTo(t, row);
    assert.deepEqual((await client.test())[0]?.weaknesses, ['encrypted', 'limits']);
    assert.deepEqual(await scan(mixed(file('a.txt', 'text'))), { isUnsure: true });
    const both = await connectTo(t, row, SCANNERS['c-icap']());
    await both.client.test();
    assert.deepEqual(await both.scan(mixed(file('a.txt', 'text'))), {});
  });

  // Only the official signatures have a date, so this needs a stand-in.
  for (const [date, isOutdated] of [
    ['Wed Oct  5 07:59:06 2022', true],
    [new Date().toString().replace(/(\d{4}) (\S+).*/, '$2 $1'), false],
  ] as const)
    it(`is ${isOutdated ? '' : 'not '}outdated with signatures of ${isOutdated ? 2022 : 'today'}`, async (t) => {
      const server = await standIn(t, 'stream: OK\0', `ClamAV 1.4.3/26687/${date}\0`);
      const [tested] = await (await connectTo(t, { type: 'clamd', server })).client.test();
      assert.equal(tested?.weaknesses.includes('outdated'), isOutdated);
    });
});

describe('only rspamd', () => {
  it('reports spam, and that it then skipped the virus check', async (t) => {
    const { scan } = await connectTo(t, SCANNERS['clamd by TCP'](), SCANNERS.rspamd());
    const gtube = 'XJS*C4JDBQADN1.NSBN3*2IDNEN*GTUBE-STANDARD-ANTI-UBE-TEST-EMAIL*C.34X';
    const result = await scan(`Content-Type: text/plain\r\n\r\n${gtube}\r\n`);
    assert.deepEqual(result, { isSpam: true, unscannable: 'skipped' });
  });

  it('gives no result without its password', async (t) => {
    const { scan } = await connectTo(t, { ...SCANNERS.rspamd(), passwordFile: undefined });
    await assert.rejects(scan(mixed(file('a.txt', 'text'))), /unexpected response: 40[13]/);
  });
});

describe('a scanner that fails', () => {
  const harmless = mixed(file('a.txt', 'text'));

  it('is replaced by the next of its type, but not by one of another type', async (t) => {
    const dead = { type: 'clamd', server: `127.0.0.1:${await freePort()}` };
    const withFallback = await connectTo(t, dead, SCANNERS['clamd by TCP']());
    assert.deepEqual(await withFallback.scan(harmless), {});
    const { scan } = await connectTo(t, dead, SCANNERS['c-icap']());
    await assert.rejects(scan(harmless), { code: 'unavailable', message: /ECONNREFUSED/ });
    assert.deepEqual(await scan(mixed(file('a.exe', VIRUS))), { virus: VIRUS_NAME });
  });

  it('by silence gets no more mail until it responds again', async (t) => {
    const { scan, client, check } = await connectTo(t, { ...SCANNERS['clamd by TCP'](), timeoutMs: 1000 });
    clamd.signal('SIGSTOP');
    try {
      for (const _ of [1, 2]) await assert.rejects(scan(harmless), /no response for 1 s/);
      const [status] = await client.status();
      assert.deepEqual([status?.state, status?.counts.failed], ['down', 1]);
    } finally {
      clamd.signal('SIGCONT');
    }
    const isUp = async (): Promise<boolean> => {
      check();
      return (await client.status())[0]?.state === 'up';
    };
    await until(isUp, 30_000, () => 'still down');
  });

  const http = (body: string): string => `HTTP/1.1 200 OK\r\nContent-Length: ${body.length}\r\n\r\n${body}`;
  const replaced = 'ICAP/1.0 200 OK\r\nEncapsulated: res-hdr=0, res-body=19\r\n\r\nHTTP/1.1 200 OK\r\n\r\n';
  for (const [type, scheme, reply] of [
    ['clamd', '', ''],
    ['clamd', '', "stream: Can't allocate memory ERROR\0"],
    ['icap', 'icap://', 'ICAP/1.0 500 Server error\r\n\r\n'],
    ['icap', 'icap://', `${replaced}5\r\nab`],
    ['rspamd', 'http://', http('{}')],
    ['rspamd', 'http://', http('{"action":"no action","symbols":{"CLAM_VIRUS_FAIL":{}}}')],
  ] as const)
    it(`never passes a message: ${type} ${JSON.stringify(reply.slice(-40))}`, async (t) => {
      const { scan } = await connectTo(t, { type, server: scheme + (await standIn(t, reply)) });
      await assert.rejects(scan(harmless), { code: 'unavailable' });
    });

  it('to name a virus still blocks the message that it replaces', async (t) => {
    const server = `icap://${await standIn(t, `${replaced}2\r\nab\r\n0\r\n\r\n`)}`;
    const { scan } = await connectTo(t, { type: 'icap', server });
    assert.deepEqual(await scan(harmless), { virus: 'blocked by the ICAP server' });
  });
});
