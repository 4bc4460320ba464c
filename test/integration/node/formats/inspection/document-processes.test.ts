/** The confined process: what it reads, what it may do, and what happens past its limits. */

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { chmodSync, existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { after, describe, it, type TestContext } from 'node:test';
import { fileURLToPath } from 'node:url';
import { gzipSync } from 'node:zlib';
import { ZipFile } from 'yazl';
import { toOctets } from '#domain/formats/mime/octets.ts';
import { detectFiles } from '#node/formats/inspection/detect-files.ts';
import {
  createDocumentProcesses,
  type DocumentProcesses,
} from '#node/formats/inspection/document-processes.ts';
import { extractDocumentText } from '#node/formats/inspection/document-text.ts';
import { createMessageLimits } from '#node/formats/inspection/limits.ts';
import type { DocumentRequest } from '#node/formats/inspection/port.ts';
import { classifyFault, mayBePermanent } from '#node/mail/workers/fault.ts';
import { errorSubcode } from '#node/platform/ipc/error-subcode.ts';
import { detectConfinement } from '#node/platform/runtime/confinement.ts';
import { freeBuffer } from '#node/platform/runtime/free-buffer.ts';
import { parseEntity } from '#test/support/domain/formats/mime/fixture.ts';
import { until } from '#test/support/gateway/until.ts';
import {
  file,
  findings,
  multipart,
  part,
  text,
  withFiles,
} from '#test/support/node/formats/inspection/messages.ts';

function zip(entries: Record<string, Buffer | string>): Promise<Buffer> {
  const archive = new ZipFile();
  for (const [name, content] of Object.entries(entries)) archive.addBuffer(Buffer.from(content), name);
  archive.end();
  return buffer(archive.outputStream);
}

describe('the document reader', () => {
  const { read, stop } = createDocumentProcesses();
  after(stop);

  it('counts a value once across the text and all documents', async () => {
    const forwarded = `Subject: PAT-0000004\r\n${withFiles(file('b.gz', gzipSync('PAT-0000005')))}`;
    const message = multipart(
      'mixed',
      text('PAT-0000001'),
      file('a.zip', await zip({ 'a.txt': 'PAT-0000001 PAT-0000002' })),
      file('b.jpg', await zip({ 'b.txt': 'PAT-0000002 PAT-0000003', 'b.eml': forwarded })),
      file('c.txt', 'PAT-0000003 PAT-0000006'),
    );
    assert.deepEqual(await findings(message, read), ['body 1', 'attachments 5']);
  });

  it('reads a PDF within its confinement', async () => {
    const content = 'BT /F 12 Tf 20 700 Td (PAT-0000001) Tj ET';
    const objects = [
      '<</Type/Catalog/Pages 2 0 R>>',
      '<</Type/Pages/Kids[3 0 R]/Count 1>>',
      '<</Type/Page/Parent 2 0 R/MediaBox[0 0 595 842]/Contents 4 0 R/Resources<</Font<</F 5 0 R>>>>>>',
      `<</Length ${content.length}>>stream\n${content}\nendstream`,
      '<</Type/Font/Subtype/Type1/BaseFont/Helvetica>>',
    ].map((object, i) => `${i + 1} 0 obj\n${object}\nendobj\n`);
    const pdf = `%PDF-1.4\n${objects.join('')}trailer\n<</Root 1 0 R>>\n%%EOF\n`;
    assert.deepEqual(await findings(withFiles(file('letter', pdf)), read), ['attachments 1']);
  });

  it('reads large documents one after the other, each for two searches', async () => {
    const large = (id: string): Promise<Buffer> =>
      zip({ 'a.txt': `${randomBytes(200_000).toString('hex').replace(/.{8}/g, '$& ')} ${id}` });
    const message = withFiles(
      file('a.zip', await large('PAT-0000001')),
      file('b.zip', await large('PAT-0000002')),
    );
    assert.deepEqual(await findings(message, read), ['attachments 2']);
    assert.deepEqual(await findings(message, read, ['attachments']), ['attachments 2']);
  });

  it('matches a long body in a document process, and reports it as the body', async () => {
    const message = text(`${'Nothing to see here.\r\n'.repeat(60_000)}PAT-0000001`);
    let calls = 0;
    const found = await findings(message, (request) => {
      calls += 1;
      return read(request);
    });
    assert.deepEqual(found, ['body 1']);
    assert.equal(calls, 1);
  });

  it('reports a long text that decodes wrongly', async () => {
    const bytes = Buffer.from(
      `${'Nothing to see here.\r\n'.repeat(60_000)}\xe4\xe8\xe0\xe3\xed\xee\xe7`,
      'latin1',
    );
    assert.deepEqual(
      await findings(withFiles(file('a.txt', bytes, 'text/plain; charset=utf-8')), read, ['attachments']),
      ['attachments unsupported'],
    );
  });

  it('finds a file in a long HTML text, also for a query on attachments', async () => {
    const link = `<a href="data:application/gzip;base64,${gzipSync('PAT-0000001').toString('base64')}">`;
    const message = part(
      'Content-Type: text/html; charset=koi8-r',
      `${'<p>Text</p>\r\n'.repeat(90_000)}${link}`,
    );
    assert.deepEqual(await findings(message, read, ['attachments']), ['attachments 1']);
  });

  it('finds values in texts that together are too long to be matched in a worker thread', async () => {
    const filler = 'Nothing to see here.\r\n'.repeat(30_000);
    const message = withFiles(
      file('a.txt', `${filler}PAT-0000001`),
      file('b.txt', `${filler}PAT-0000001 PAT-0000002`),
    );
    assert.deepEqual(await findings(message, read), ['attachments 2']);
  });

  it('reports a damaged document and deep nesting, and reads the rest', async () => {
    let nested = Buffer.from('PAT-0000001');
    for (let level = 0; level < 10; level += 1) nested = gzipSync(nested);
    const message = withFiles(
      file('a.pdf', '%PDF-1.7\nbroken'),
      file('b.gz', nested),
      file('c.gz', gzipSync('PAT-0000002')),
    );
    assert.deepEqual(await findings(message, read), [
      'attachments 1',
      'attachments damaged',
      'attachments too-deep',
    ]);
  });

  it('returns the start of a text for a preview', async () => {
    const bytes = gzipSync('Discharge letter');
    assert.deepEqual(await extractDocumentText(bytes, 9, read), {
      text: 'Discharge',
      isCut: true,
      unreadable: [],
    });
    assert.equal((await extractDocumentText(bytes, 100, read)).isCut, false);
  });

  it('knows the types in an archive whose file names it cannot read', async () => {
    const archive = await zip({ 'xxxxxxxx.txt': 'a' });
    // Cyrillic in Windows-1251.
    const bytes = Buffer.from(
      archive.toString('latin1').replaceAll('xxxxxxxx', '\xcf\xe0\xf6\xe8\xe5\xed\xf2\xfb'),
      'latin1',
    );
    const octets = toOctets(Buffer.from(withFiles(file('a.zip', bytes))));
    const files = await detectFiles(octets, parseEntity(octets), read);
    assert.deepEqual(
      files.map(({ detectedType }) => detectedType),
      ['application/zip', 'text/plain'],
    );
  });

  it('distinguishes an OpenDocument file from an archive, and lists the types in an archive', async () => {
    const type = 'application/vnd.oasis.opendocument.text';
    const message = withFiles(
      file('a.zip', await zip({ mimetype: type, 'content.xml': '<a/>' })),
      file('b.odt', await zip({ a: 'a', b: gzipSync('\x7fELF') })),
      file('c.7z', Buffer.from('7z\xbc\xaf\x27\x1c', 'latin1')),
    );
    const octets = toOctets(Buffer.from(message));
    const files = await detectFiles(octets, parseEntity(octets), read);
    assert.deepEqual(
      files.map(({ detectedType }) => detectedType),
      [
        type,
        'application/zip',
        'text/plain',
        'application/gzip',
        'application/x-executable',
        'application/x-7z-compressed',
        '',
      ],
    );
  });
});

describe('a document process', () => {
  const program = fileURLToPath(new URL('./child-reader.ts', import.meta.url));
  function startProcesses(
    t: TestContext,
    options: Parameters<typeof createDocumentProcesses>[0] = {},
  ): DocumentProcesses {
    const processes = createDocumentProcesses({ program, ...options });
    t.after(processes.stop);
    return processes;
  }
  const request = (command: string, overrides: Partial<DocumentRequest> = {}): DocumentRequest => ({
    task: { kind: 'text', charactersMax: 1000 },
    bytes: Buffer.from(command),
    isText: false,
    depth: 0,
    limits: createMessageLimits(),
    timeoutMs: 60_000,
    waitMs: 60_000,
    ...overrides,
  });

  it('has no files, environment, child processes or threads', async (t) => {
    const folder = mkdtempSync(join(tmpdir(), 'sealgate-inspection-'));
    t.after(() => rmSync(folder, { recursive: true }));
    const token = join(folder, 'keys.sock.token');
    writeFileSync(token, 'secret');
    for (const path of [folder, token]) chmodSync(path, 0o777);
    const denied = 'ERR_ACCESS_DENIED';
    assert.deepEqual(JSON.parse((await startProcesses(t).read(request(`rights ${token}`))).text!), {
      read: denied,
      write: denied,
      spawn: denied,
      thread: denied,
      compile: 'EvalError',
      environment: [],
    });
  });

  it('is started with --allow-fs-read as its only permission flag', async (t) => {
    const { text } = await startProcesses(t).read(request('options'));
    assert.deepEqual(new Set(text?.match(/--allow-[a-z-]+/g)), new Set(['--allow-fs-read']));
  });

  const skip = detectConfinement().network !== 'none' && 'this host allows no network namespace';
  it('has no network', { skip }, async (t) => {
    const server = createServer((socket) => socket.destroy()).listen(0, '127.0.0.1');
    t.after(() => server.close());
    await once(server, 'listening');
    const { port } = server.address() as AddressInfo;
    assert.equal((await startProcesses(t).read(request(`connect ${port}`))).text, 'failed');
  });

  it('is killed if it exceeds its time or off-heap memory limit, and the next document is still read', async (t) => {
    const { read } = startProcesses(t, { memoryMb: 250 });
    assert.deepEqual((await read(request('hang', { timeoutMs: 100 }))).unreadable, ['too-large']);
    assert.deepEqual((await read(request('allocate'))).unreadable, ['too-large']);
    assert.deepEqual((await read(request('crash'))).unreadable, ['damaged']);
    assert.deepEqual((await read(request('pid'))).unreadable, []);
  });

  it('has its document reported as damaged if it returns text instead of match counts', async (t) => {
    assert.deepEqual(await findings(withFiles(file('a.pdf', '%PDF-smuggle')), startProcesses(t).read), [
      'attachments damaged',
    ]);
  });

  it('is reused, replaced if it dies between documents, and ended when idle', async (t) => {
    const { read } = startProcesses(t, { idleMs: 200 });
    const readPid = async (): Promise<number> => Number((await read(request('pid'))).text);
    const first = await readPid();
    assert.equal(await readPid(), first);
    process.kill(first, 'SIGKILL');
    const second = await readPid();
    assert.ok(second > 0 && second !== first);
    await until(
      () => !existsSync(`/proc/${second}`),
      30_000,
      () => 'the idle process still runs',
    );
  });

  it('is joined by a second one at once only if there are more than two cores', async (t) => {
    async function countProcesses(cores: number): Promise<number> {
      const { read } = startProcesses(t, { cores });
      const responses = await Promise.all([read(request('pid')), read(request('pid')), read(request('pid'))]);
      return new Set(responses.map(({ text }) => text)).size;
    }
    assert.equal(await countProcesses(4), 2);
    assert.equal(await countProcesses(2), 1);
  });

  it('does not hold up other documents with a slow one, also on two cores', async (t) => {
    const { read, stop } = startProcesses(t, { cores: 2 });
    const slow = assert.rejects(read(request('sleep 600000', { waitMs: 600_000 })), { code: 'unavailable' });
    assert.ok(Number((await read(request('pid', { waitMs: 600_000 }))).text) > 0);
    await stop();
    await slow;
  });

  it('never gets a document whose memory was freed, which would pass for an empty one', async (t) => {
    const bytes = Buffer.alloc(100_000, 'pid ');
    freeBuffer(bytes);
    await assert.rejects(startProcesses(t).read(request('', { bytes })), /freed/);
  });

  it('causes mail to be deferred if it is busy or stopped', async (t) => {
    const { read, stop } = startProcesses(t, { cores: 4 });
    const unavailable = { code: 'unavailable' };
    const slow = [read(request('hang')), read(request('hang'))].map((pending) =>
      assert.rejects(pending, unavailable),
    );
    await assert.rejects(read(request('pid', { waitMs: 1 })), { ...unavailable, message: /busy/ });
    await stop();
    await Promise.all(slow);
  });

  it('causes mail to be deferred if the host denies it processor time or memory', async (t) => {
    const { read } = startProcesses(t);
    const isDeferred = (error: NodeJS.ErrnoException): boolean =>
      classifyFault(error.code) === 'dependency' && mayBePermanent(errorSubcode(error));
    const pid = Number((await read(request('pid'))).text);
    process.kill(pid, 'SIGSTOP');
    await assert.rejects(read(request('pid', { timeoutMs: 500, waitMs: 0 })), isDeferred);
    await assert.rejects(read(request('kill')), isDeferred);
  });

  it('counts only processor time towards the time limit', async (t) => {
    const { unreadable, cpuTimeMs } = await startProcesses(t).read(request('sleep 600', { timeoutMs: 500 }));
    assert.deepEqual(unreadable, []);
    assert.ok(cpuTimeMs < 500);
  });

  it('refuses a second optional request, so that one process stays free for mail', async (t) => {
    const { read } = startProcesses(t);
    const first = read(request('pid', { isOptional: true }));
    await assert.rejects(read(request('pid', { isOptional: true })), /busy/);
    await Promise.all([first, read(request('pid', { waitMs: 0 }))]);
  });

  it('causes mail to be deferred if it cannot be started', async (t) => {
    const { read } = startProcesses(t, { program: program.replace('child-reader', 'missing') });
    await assert.rejects(
      findings(withFiles(file('a.pdf', '%PDF-1.7')), read),
      (error: NodeJS.ErrnoException) => {
        assert.match(error.message, /^the document reader cannot be started: .*Cannot find module/);
        return classifyFault(error.code) === 'dependency';
      },
    );
  });
});
