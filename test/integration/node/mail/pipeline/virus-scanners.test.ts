/** Messages go from a worker's client through the scanner calls to real clamd, c-icap and rspamd. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { createHash, randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { after, before, describe, it, type TestContext } from 'node:test';
import { gzipSync, zstdCompressSync } from 'node:zlib';
import { toOctets } from '#domain/formats/mime/octets.ts';
import { scannerAlerts } from '#node/admin/features/mail/scanners/scanners-service.ts';
import { createDocumentProcesses } from '#node/formats/inspection/document-processes.ts';
import { parseContent } from '#node/mail/pipeline/content/content.ts';
import { collectScanItems } from '#node/mail/pipeline/scan/scan-items.ts';
import { scanMessage } from '#node/mail/pipeline/scan/scan-message.ts';
import { scanSettings } from '#node/platform/config/scan-settings.ts';
import { connectTls } from '#node/platform/fetch/connect-tls.ts';
import { createScanClient } from '#node/platform/fetch/scanners/client.ts';
import { serveScanners } from '#node/platform/fetch/scanners/scanners.ts';
import { startIpcServer } from '#node/platform/ipc/server.ts';
import { writeTnef } from '#test/support/domain/formats/tnef/tnef-file.ts';
import { freePort } from '#test/support/free-port.ts';
import { type OpensslPartner, opensslPartner } from '#test/support/gateway/openssl.ts';
import { until } from '#test/support/gateway/until.ts';
import {
  RSPAMD_PASSWORD,
  runCIcap,
  runClamd,
  runRspamd,
  type ScannerProgram,
  VIRUS,
  VIRUS_NAME,
} from '#test/support/gateway/virus-scanners.ts';

const readers = createDocumentProcesses();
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
  await readers.stop();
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
const multipartMixed = (part: string): string =>
  `Content-Type: multipart/mixed; boundary=b\r\n\r\n--b\r\nContent-Type: text/plain\r\n\r\nHello\r\n--b\r\n${part}--b--\r\n`;
const largeMessage = (bytes: number, end: string): string =>
  multipartMixed(file('scan.bin', Buffer.concat([randomBytes(bytes), Buffer.from(end)])));

async function connectTo(t: TestContext, ...configs: object[]) {
  const { scanners } = scanSettings.parse({ scanners: configs });
  const { calls, check } = serveScanners(scanners, (host, port) => connectTls({ host, port }));
  const fetchSocket = `${clamd.folder}/${randomBytes(4).toString('hex')}`;
  const server = await startIpcServer(fetchSocket, { calls: { ...calls }, onError: assert.ifError });
  const client = createScanClient({ fetchSocket });
  t.after(() => {
    client.close();
    return server.close();
  });
  const envelope = {
    sender: 'bob@partner.example',
    recipients: ['jörg@example.org'],
    peerAddress: '192.0.2.1',
    helo: 'mx.partner.example',
    isInternal: false,
  };
  async function scan(entity: string) {
    const message = parseContent(
      toOctets(Buffer.from(`X-First: 1\r\nSubject: Results\r\n${entity}`, 'latin1')),
    );
    assert.ok(message);
    const items = await collectScanItems(message, {
      scratchFolder: clamd.folder,
      scanners,
      documents: readers.read,
    });
    const { scanners: _, ...findings } = await scanMessage(items, envelope, { scanners, client });
    return findings;
  }
  async function alerts(): Promise<string[]> {
    const state = async () => ({ scanners: await client.status(), isUsed: true });
    return (await scannerAlerts({ state })(Date.now())).map(({ severity, code }) => `${severity} ${code}`);
  }
  return { scan, client, check, alerts };
}

/** A server that gives every connection this reply once the request has ended, and hangs up. */
async function startStandIn(t: TestContext, reply: string, version = ''): Promise<string> {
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
    it('distinguishes clean messages from infected ones, small and large', async (t) => {
      const { scan, client } = await connectTo(t, scanner());
      assert.deepEqual(await scan(multipartMixed(file('letter.txt', 'Dear colleague'))), {});
      assert.deepEqual(await scan(multipartMixed(file('letter.exe', VIRUS))), { virus: VIRUS_NAME });
      assert.deepEqual(await scan(largeMessage(1_200_000, 'nothing')), {});
      assert.deepEqual(await scan(largeMessage(1_200_000, VIRUS)), { virus: VIRUS_NAME });
      assert.deepEqual((await client.status())[0]?.counts, {
        clean: 4,
        infected: 2,
        unscannable: 0,
        failed: 0,
      });
      const [tested] = await client.test();
      assert.equal(tested?.result, 'detects');
      assert.deepEqual(tested?.weaknesses, []);
      assert.equal(tested?.passesEncryptedOffice, true);
    });

    it('reports an archive with a password as unscannable', async (t) => {
      const { scan } = await connectTo(t, scanner());
      writeFileSync(`${bob.folder}/letter.exe`, VIRUS);
      execFileSync('zip', ['-q', '-P', 'secret', 'letter.zip', 'letter.exe'], { cwd: bob.folder });
      const result = await scan(multipartMixed(file('letter.zip', readFileSync(`${bob.folder}/letter.zip`))));
      assert.deepEqual(result, { unscannable: 'encrypted' });
    });

    it('reports an archive beyond its limits, and does not fail on it', async (t) => {
      const { scan } = await connectTo(t, scanner());
      let nested = Buffer.from(VIRUS.repeat(9));
      for (let level = 0; level < 30; level += 1) nested = gzipSync(nested);
      assert.deepEqual(await scan(multipartMixed(file('a.gz', nested))), { unscannable: 'too-large' });
    });
  });

describe('content that a scanner cannot read', () => {
  const cms = (content: string, ...args: string[]): Buffer => bob.run(['cms', '-binary', ...args], content);
  const SIGN = ['-sign', '-signer', 'cert.pem', '-inkey', 'key.pem'];

  it('is unwrapped if it is signed', async (t) => {
    const { scan } = await connectTo(t, SCANNERS['clamd by TCP']());
    const buildSigned = (content: string): string => cms(content, ...SIGN, '-nodetach').toString('latin1');
    assert.deepEqual(await scan(buildSigned(buildSigned(multipartMixed(file('a.exe', VIRUS))))), {
      virus: VIRUS_NAME,
    });
    assert.deepEqual(await scan(buildSigned(multipartMixed(file('a.txt', 'Dear colleague')))), {});
    assert.deepEqual(await scan(cms(multipartMixed(file('a.txt', 'Dear')), ...SIGN).toString('latin1')), {});
    // Streaming splits the content into segments of 4096 bytes, here in the middle of the signature.
    const document = cms(`${'.'.repeat(4080)}${VIRUS}`, ...SIGN, '-nodetach', '-stream', '-outform', 'DER');
    assert.deepEqual(await scan(multipartMixed(file('a.pdf.p7m', document))), { virus: VIRUS_NAME });
  });

  it('is unscannable if it is encrypted, and the rest is still scanned', async (t) => {
    const { scan } = await connectTo(t, SCANNERS['clamd by TCP']());
    const encrypted = cms(file('a.exe', VIRUS), '-encrypt', '-aes256', 'cert.pem').toString('latin1');
    assert.deepEqual(await scan(encrypted), { unscannable: 'encrypted' });
    const combined = multipartMixed(`${encrypted}\r\n--b\r\n${file('a.exe', VIRUS)}`);
    assert.deepEqual(await scan(combined), { unscannable: 'encrypted', virus: VIRUS_NAME });
  });

  it('does not include the header of an encrypted message that a bounce quotes', async (t) => {
    const { scan } = await connectTo(t, SCANNERS['clamd by TCP']());
    const header = 'Message-ID: <a@example.org>\r\nContent-Type: multipart/encrypted; boundary=e\r\n';
    assert.deepEqual(
      await scan(multipartMixed(`Content-Type: text/rfc822-headers\r\n\r\n${header}\r\n\r\n`)),
      {},
    );
  });

  it("is unscannable past our size limit or the scanner's", async (t) => {
    const limited = await connectTo(t, { ...SCANNERS['clamd by TCP'](), sizeBytesMax: 1000 });
    assert.deepEqual(await limited.scan(largeMessage(1000, VIRUS)), { unscannable: 'too-large' });
    const { scan } = await connectTo(t, SCANNERS['clamd by TCP']());
    // clamd hangs up at once, so a write can fail before its response is read. The message then waits.
    const outcome = await scan(largeMessage(6_000_000, VIRUS)).then(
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
    'an attached message': multipartMixed(`Content-Type: message/rfc822\r\n\r\n${forwarded}`),
    'an attached message with UTF-8 fields': multipartMixed(
      `Content-Type: message/global\r\n\r\n${forwarded}`,
    ),
    'a saved message': multipartMixed(file('a.eml', forwarded)),
    'a saved message in winmail.dat': multipartMixed(file('winmail.dat', winmail)),
    'the epilogue of an attached message': multipartMixed(
      `Content-Type: message/rfc822\r\n\r\nThread-Topic: Results\r\n${multipart('related', '\r\nHello\r\n')}--related\r\n${infected}`,
    ),
    'a message in an archive': multipartMixed(file('a.gz', gzipSync(forwarded))),
    'winmail.dat in an archive': multipartMixed(file('a.gz', gzipSync(winmail))),
    'an XML invoice': multipartMixed(
      file('a.xml', `<invoice>${Buffer.concat([packed, packed, packed]).toString('base64')}</invoice>`),
    ),
    'the place of a signature': multipart('signed', '\r\nHello\r\n', infected),
    'an invitation': multipartMixed(`Content-Type: text/calendar\r\n\r\n${calendar}`),
    'base64 with padding in the middle': multipartMixed(`${file('a.gz', '')}${pieces.join('\r\n')}\r\n`),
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

  it('is unscannable in a message/partial fragment', async (t) => {
    const { scan } = await connectTo(t, SCANNERS['clamd by TCP']());
    const fragment = `Content-Type: message/partial; id=a; number=1\r\n\r\n${infected}`;
    assert.deepEqual(await scan(fragment), { unscannable: 'unsupported' });
  });
});

describe('a file that ClamAV calls clean', () => {
  const FIXTURES = new URL('../../../../support/fixtures/documents/', import.meta.url);
  const fixture = (name: string): Buffer => readFileSync(new URL(name, FIXTURES));
  /** Runs a program that makes the file `OUT` from the file `in`. */
  function convert(content: Buffer | string, program: string, ...args: string[]): Buffer {
    const output = `${bob.folder}/${randomBytes(4).toString('hex')}.out`;
    writeFileSync(`${bob.folder}/in`, content);
    execFileSync(
      program,
      args.map((arg) => (arg === 'OUT' ? output : arg)),
      { cwd: bob.folder },
    );
    return readFileSync(output);
  }
  const packWith7z = (content: Buffer | string, ...options: string[]): Buffer =>
    convert(content, '7z', 'a', ...options, 'OUT', 'in');
  const zip = (content: Buffer | string): Buffer => packWith7z(content, '-tzip');
  const locked = fixture('locked.doc');
  const armour = '-----BEGIN PGP MESSAGE-----\r\n\r\njA0ECQMCAAAAAAAAAAD/\r\n-----END PGP MESSAGE-----\r\n';
  const thread = '> an earlier line of a long thread\r\n'.repeat(6000);
  const asAttachment = (bytes: Buffer | string): string => multipartMixed(file('a.bin', bytes));
  const CASES = {
    encrypted: {
      'a Word file': () => asAttachment(locked),
      'an Excel file': () => asAttachment(fixture('locked.xls')),
      'an OpenDocument file': () => asAttachment(fixture('locked.odt')),
      'a document in nested archives': () => asAttachment(gzipSync(packWith7z(zip(locked), '-ttar'))),
      'a document in a 7z file': () => asAttachment(packWith7z(locked, '-t7z')),
      'a document in an xz file': () => asAttachment(packWith7z(locked, '-txz')),
      'a document in winmail.dat': () =>
        asAttachment(writeTnef({ files: [{ title: 'a.doc', content: locked }] })),
      'a document in an archived message': () => asAttachment(zip(asAttachment(locked))),
      'a document in a PDF': () =>
        asAttachment(
          convert(locked, 'qpdf', `${FIXTURES.pathname}letter.pdf`, '--add-attachment', 'in', '--', 'OUT'),
        ),
      'a document that is labelled as a signature': () =>
        asAttachment(locked).replace('octet-stream', 'pgp-signature'),
      'a document that is named as a message': () => multipartMixed(file('a.eml', locked)),
      'a document in a link': () =>
        `Content-Type: text/html\r\n\r\nSee <a href="data:application/msword;base64,${locked.toString('base64')}">a</a>`,
      'a document in the text': () =>
        `\r\nbegin-base64 644 a.doc\r\n${locked.toString('base64')}\r\n====\r\n`,
      'the output of openssl enc': () =>
        asAttachment(bob.run(['enc', '-aes256', '-pbkdf2', '-k', 'secret'], VIRUS)),
      'OpenPGP below a long text': () => `\r\n${thread}${armour}`,
      'OpenPGP below long HTML': () => `Content-Type: text/html\r\n\r\n${thread}<pre>${armour}`,
      'OpenPGP below a long text in a file': () => multipartMixed(file('a.asc', thread + armour)),
    },
    'too-large': {
      'a large member of an archive': () => asAttachment(zip(Buffer.alloc(1_100_000))),
      'a large member of a nested archive': () => asAttachment(zip(zip(Buffer.alloc(1_100_000)))),
    },
    unsupported: {
      'a ZIP file with a rare compression method': () =>
        asAttachment(packWith7z(VIRUS.repeat(9), '-tzip', '-mm=PPMd')),
      'a 7z file with a rare compression method': () =>
        asAttachment(packWith7z(VIRUS.repeat(9), '-t7z', '-m0=BZip2')),
      'a Zstandard file': () => asAttachment(zstdCompressSync(thread)),
      'a truncated archive': () => asAttachment(zip(thread).subarray(0, 200)),
      'an unknown transfer encoding': () => asAttachment('text').replace('base64', 'x-gzip64'),
    },
  };
  for (const [unscannable, cases] of Object.entries(CASES))
    for (const [description, entity] of Object.entries(cases))
      it(`is unscannable (${unscannable}): ${description}`, async (t) => {
        const { scan } = await connectTo(t, { ...SCANNERS['clamd by TCP'](), sizeBytesMax: 1_000_000 });
        assert.deepEqual(await scan(entity()), { unscannable });
      });

  it('is unpacked for the scanner: a ZIP64 archive, and the attachment of a PDF', async (t) => {
    const { scan } = await connectTo(t, SCANNERS['clamd by TCP']());
    writeFileSync(`${bob.folder}/attachment`, VIRUS);
    const files = {
      zip64: convert(VIRUS.repeat(9), 'zip', '-q', '-fz', 'OUT', 'in'),
      streamed: execFileSync('zip', ['-q'], { input: VIRUS.repeat(9) }),
      pdf: convert(fixture('letter.pdf'), 'qpdf', 'in', '--add-attachment', 'attachment', '--', 'OUT'),
    };
    for (const [name, bytes] of Object.entries(files))
      assert.deepEqual(await scan(asAttachment(bytes)), { virus: VIRUS_NAME }, name);
  });

  it('is checked like any other if it is an archive that follows stray bytes', async (t) => {
    const { scan } = await connectTo(t, SCANNERS['clamd by TCP']());
    const long = createHash('shake256', { outputLength: 50_000 }).update('seed').digest();
    const infectedZip = convert(VIRUS.repeat(9), 'zip', '-q', '-fz', 'OUT', 'in');
    const lockedZip = packWith7z(long, '-tzip', '-psecret');
    const scanWithPrefix = (leading: string, bytes: Buffer) =>
      scan(asAttachment(Buffer.concat([Buffer.from(leading), bytes])));
    for (const leading of ['\n', '\ufeff', '<br />\n<b>Warning</b>: no such key\n', '\0\x01\x02']) {
      assert.deepEqual(await scanWithPrefix(leading, infectedZip), { virus: VIRUS_NAME });
      assert.deepEqual(await scanWithPrefix(leading, lockedZip), { unscannable: 'encrypted' });
      assert.deepEqual(await scanWithPrefix(leading, fixture('letter.docx')), {});
    }
    assert.deepEqual(await scanWithPrefix('\0\x01\x02'.repeat(20_000), lockedZip), {
      unscannable: 'encrypted',
    });
    assert.deepEqual(await scanWithPrefix('\r\n', gzipSync(VIRUS.repeat(9))), { virus: VIRUS_NAME });
    assert.deepEqual(await scanWithPrefix('\r\n', zstdCompressSync(thread)), { unscannable: 'unsupported' });
    assert.deepEqual(await scanWithPrefix('\0\x01\x02', Buffer.concat([zip(thread), long])), {});
  });

  it('is clean if it is an ordinary file', async (t) => {
    const { scan } = await connectTo(t, SCANNERS['clamd by TCP']());
    const names = readdirSync(FIXTURES).filter((name) => !name.startsWith('locked'));
    const files = {
      ...Object.fromEntries(names.map((name) => [name, fixture(name)])),
      'a program in an archive': zip(readFileSync('/bin/true')),
      'a 7z file': packWith7z(thread, '-t7z'),
      'a ZIP64 archive': convert(thread, 'zip', '-q', '-fz', 'OUT', 'in'),
      'a bzip2 file': packWith7z(thread, '-tbzip2'),
      'a padded document': Buffer.concat([fixture('letter.docx'), Buffer.from('\r\n')]),
      'a flawed PDF': fixture('letter.pdf').subarray(0, -100),
      'a PDF that forbids changes': convert(
        fixture('letter.pdf'),
        'qpdf',
        '--encrypt',
        '',
        'owner',
        '256',
        '--',
        'in',
        'OUT',
      ),
    };
    for (const [name, bytes] of Object.entries(files))
      assert.deepEqual(await scan(asAttachment(bytes)), {}, name);
    assert.deepEqual(await scan(`Content-Transfer-Encoding: 8-bit\r\n\r\n${thread}`), {});
  });
});

describe('the self-test of a scanner', () => {
  it('marks results as unsure if the scanner reports unreadable files as clean, unless another scanner confirms them', async (t) => {
    const silent = await runClamd('no');
    t.after(() => silent.remove());
    const config = { type: 'clamd', server: `127.0.0.1:${silent.port}` };
    const { scan, client } = await connectTo(t, config);
    assert.deepEqual((await client.test())[0]?.weaknesses, ['encrypted', 'limits']);
    assert.deepEqual(await scan(multipartMixed(file('a.txt', 'text'))), { isUnsure: true });
    const combined = await connectTo(t, config, SCANNERS['c-icap']());
    await combined.client.test();
    assert.deepEqual(await combined.scan(multipartMixed(file('a.txt', 'text'))), {});
  });

  // Only the official signatures have a date, so this needs a stand-in.
  for (const [date, isOutdated] of [
    ['Wed Oct  5 07:59:06 2022', true],
    [new Date().toString().replace(/(\d{4}) (\S+).*/, '$2 $1'), false],
  ] as const)
    it(isOutdated ? 'reports signatures of 2022 as outdated' : "accepts today's signatures", async (t) => {
      const server = await startStandIn(t, 'stream: OK\0', `ClamAV 1.4.3/26687/${date}\0`);
      const [tested] = await (await connectTo(t, { type: 'clamd', server })).client.test();
      assert.equal(tested?.weaknesses.includes('outdated'), isOutdated);
    });
});

describe('rspamd with its own configuration', () => {
  async function startRspamd(t: TestContext, options: object, port = clamd.port) {
    const program = await runRspamd({ port }, options);
    t.after(() => program.remove());
    return { ...SCANNERS.rspamd(), server: `http://127.0.0.1:${program.port}` };
  }
  const harmless = multipartMixed(file('a.txt', 'text'));
  const infected = multipartMixed(file('a.exe', VIRUS));
  const UNNAMED = "reported by rspamd's antivirus module";
  const externalService = (sections = '') => ({
    plugin: 'external_services',
    sections: `external_services {
      engine { type = "icap"; symbol = "ENGINE"; servers = "127.0.0.1:${icap.port}"; scheme = "avscan"; scan_mime_parts = true; }
    }
    ${sections}`,
  });
  function besideEncrypted(content: string): string {
    const archive = execFileSync('zip', ['-q', '-P', 'secret', '-', 'cert.pem'], { cwd: bob.folder });
    return multipartMixed(`${file('a.zip', archive)}--b\r\n${file('a.exe', content)}`);
  }

  for (const [description, options] of Object.entries({
    'a pattern renames it': { rule: 'patterns { OWN = "^Sealgate.Test.Virus"; }' },
    'a composite replaces it': { sections: 'composites { OWN { expression = "CLAM_VIRUS"; score = 1; } }' },
    'a composite of another group replaces it': {
      sections: 'composites { OWN { expression = "CLAM_VIRUS"; score = 1; group = "malware"; } }',
    },
  }))
    it(`reports a finding if ${description}`, async (t) => {
      const { scan } = await connectTo(t, await startRspamd(t, { ...options, scansParts: true }));
      assert.deepEqual(await scan(harmless), {});
      assert.deepEqual(await scan(infected), { virus: UNNAMED });
      assert.deepEqual(await scan(besideEncrypted('text')), { unscannable: 'encrypted' });
      assert.deepEqual(await scan(besideEncrypted(VIRUS)), { unscannable: 'encrypted', virus: UNNAMED });
    });

  it('reports a finding of another module once its symbol or group is listed', async (t) => {
    const config = await startRspamd(t, externalService());
    const unlisted = await connectTo(t, config);
    unlisted.check();
    assert.deepEqual(await unlisted.scan(infected), { unscannable: 'skipped' });
    assert.ok((await unlisted.alerts()).includes('red scanner-misses-test-file'));
    for (const [name, virus] of [
      ['ENGINE', VIRUS_NAME],
      ['external_services', UNNAMED],
    ]) {
      const { scan, check, alerts } = await connectTo(t, { ...config, virusSymbols: [name] });
      check();
      assert.deepEqual(await scan(harmless), {});
      assert.deepEqual(await scan(besideEncrypted('text')), { unscannable: 'encrypted' });
      assert.equal((await scan(besideEncrypted(VIRUS))).virus, virus);
      assert.deepEqual(await alerts(), []);
    }
  });

  it('reports a listed composite, or its group, that replaces the finding of another module', async (t) => {
    const sections = 'composites { OWN { expression = "ENGINE"; score = 1; group = "malware"; } }';
    const config = await startRspamd(t, externalService(sections));
    for (const [name, virus] of [
      ['OWN', 'OWN'],
      ['malware', UNNAMED],
    ]) {
      const { scan } = await connectTo(t, { ...config, virusSymbols: [name] });
      assert.deepEqual(await scan(harmless), {});
      assert.deepEqual(await scan(infected), { virus });
    }
  });

  it('gives no result if a composite hides the failure of its scanner', async (t) => {
    const sections = 'composites { OWN { expression = "CLAM_VIRUS_FAIL"; score = 1; } }';
    const { scan } = await connectTo(t, await startRspamd(t, { sections }, await freePort()));
    await assert.rejects(scan(harmless), { code: 'unavailable' });
  });

  it('does not pass a message whose virus check it has abandoned', async (t) => {
    const silent = createServer((socket) => socket.on('error', () => {}).resume()).listen(0, '127.0.0.1');
    await once(silent, 'listening');
    t.after(() => silent.close());
    const config = await startRspamd(t, { rule: 'timeout = 60;' }, (silent.address() as AddressInfo).port);
    const { scan, client, check } = await connectTo(t, config);
    check();
    assert.deepEqual(await scan('\r\nHello\r\n'), { unscannable: 'skipped' });
    assert.equal((await client.status())[0]?.state, 'down');
  });

  it('may check only for spam, unless its settings name a virus symbol', async (t) => {
    const config = await startRspamd(t, { plugin: 'trie' });
    const alone = await connectTo(t, config);
    alone.check();
    assert.deepEqual(await alone.scan(harmless), { isUnsure: true });
    assert.ok((await alone.alerts()).includes('amber scanner-misses-test-file'));
    const combined = await connectTo(t, config, SCANNERS['clamd by TCP']());
    await combined.client.test();
    assert.deepEqual(await combined.scan(harmless), {});
    assert.deepEqual(await combined.scan(infected), { virus: VIRUS_NAME });
    assert.deepEqual(await combined.alerts(), []);
    const strict = await connectTo(t, { ...config, virusSymbols: ['CLAM_VIRUS'] });
    strict.check();
    assert.deepEqual(await strict.scan(harmless), { unscannable: 'skipped' });
    assert.ok((await strict.alerts()).includes('red scanner-misses-test-file'));
  });

  it('reports spam, and that it then skipped the virus check', async (t) => {
    const { scan } = await connectTo(t, SCANNERS['clamd by TCP'](), SCANNERS.rspamd());
    const gtube = 'XJS*C4JDBQADN1.NSBN3*2IDNEN*GTUBE-STANDARD-ANTI-UBE-TEST-EMAIL*C.34X';
    const result = await scan(`Content-Type: text/plain\r\n\r\n${gtube}\r\n`);
    assert.deepEqual(result, { isSpam: true, unscannable: 'skipped' });
  });

  it('gives no result without its password', async (t) => {
    const { scan } = await connectTo(t, { ...SCANNERS.rspamd(), passwordFile: undefined });
    await assert.rejects(scan(multipartMixed(file('a.txt', 'text'))), /unexpected response: 40[13]/);
  });
});

describe('a failing scanner', () => {
  const harmless = multipartMixed(file('a.txt', 'text'));

  it('is replaced by the next of its type, but not by one of another type', async (t) => {
    const dead = { type: 'clamd', server: `127.0.0.1:${await freePort()}` };
    const withFallback = await connectTo(t, dead, SCANNERS['clamd by TCP']());
    assert.deepEqual(await withFallback.scan(harmless), {});
    const { scan } = await connectTo(t, dead, SCANNERS['c-icap']());
    await assert.rejects(scan(harmless), { code: 'unavailable', message: /ECONNREFUSED/ });
    assert.deepEqual(await scan(multipartMixed(file('a.exe', VIRUS))), { virus: VIRUS_NAME });
  });

  it('gets no more mail after a timeout until it responds again', async (t) => {
    const { scan, client, check } = await connectTo(t, { ...SCANNERS['clamd by TCP'](), timeoutMs: 1000 });
    clamd.signal('SIGSTOP');
    try {
      for (const _ of [1, 2]) await assert.rejects(scan(harmless), /no response for 1 s/);
      const [status] = await client.status();
      assert.equal(status?.state, 'down');
      assert.equal(status?.counts.failed, 1);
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
  for (const [description, type, scheme, reply] of [
    ['closes without a response', 'clamd', '', ''],
    ['reports an error', 'clamd', '', "stream: Can't allocate memory ERROR\0"],
    ['responds with status 500', 'icap', 'icap://', 'ICAP/1.0 500 Server error\r\n\r\n'],
    ['truncates its response', 'icap', 'icap://', `${replaced}5\r\nab`],
    ['returns no action', 'rspamd', 'http://', http('{}')],
    [
      'reports a failed virus check',
      'rspamd',
      'http://',
      http('{"action":"no action","symbols":{"CLAM_VIRUS_FAIL":{}}}'),
    ],
  ] as const)
    it(`never passes a message: ${type} ${description}`, async (t) => {
      const { scan } = await connectTo(t, { type, server: scheme + (await startStandIn(t, reply)) });
      await assert.rejects(scan(harmless), { code: 'unavailable' });
    });

  it('still blocks a message that it replaces without naming a virus', async (t) => {
    const server = `icap://${await startStandIn(t, `${replaced}2\r\nab\r\n0\r\n\r\n`)}`;
    const { scan } = await connectTo(t, { type: 'icap', server });
    assert.deepEqual(await scan(harmless), { virus: 'blocked by the ICAP server' });
  });
});
