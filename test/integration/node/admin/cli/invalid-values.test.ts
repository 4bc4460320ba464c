/** A value that the gateway's schemas reject is explained in one sentence that names the option. */

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { text } from 'node:stream/consumers';
import { after, before, it } from 'node:test';
import { z } from 'zod';
import { keySearchSchema } from '#domain/pki/partners/key-search.ts';
import { describeInvalid } from '#node/admin/cli/core/invalid-input.ts';
import { ADMIN_PROCEDURES } from '#node/admin/server/admin-router.ts';
import { toInvalidField } from '#node/admin/server/api/invalid-field.ts';
import { dataLayout } from '#node/platform/config/layout.ts';
import { cli } from '#test/support/node/admin/cli/cli-run.ts';

const folder = mkdtempSync(join(tmpdir(), 'sealgate-values-'));

/** Validates with the real schemas. A valid request gets the one result that a command here reads. */
const server = createServer(async (request, response) => {
  const url = new URL(request.url ?? '', 'http://gateway');
  const input = JSON.parse(url.searchParams.get('input') ?? ((await text(request)) || '{}'));
  const schema = ADMIN_PROCEDURES.find(({ name }) => url.pathname === `/trpc/${name}`)?.input;
  const issues = schema instanceof z.ZodType ? schema.safeParse(input).error?.issues : undefined;
  const invalid = issues?.map(toInvalidField);
  const result = { data: { search: keySearchSchema.parse({ sources: [] }) } };
  // Reading a large file blocks this process, so an idle connection could time out just as it is reused.
  response.setHeader('connection', 'close');
  response.end(JSON.stringify(invalid ? { error: { data: { invalid } } } : { result }));
});

before(async () => {
  const { webSocket } = dataLayout(folder);
  mkdirSync(dirname(webSocket), { recursive: true });
  await once(server.listen(webSocket), 'listening');
});
after(() => {
  server.close();
  rmSync(folder, { recursive: true });
});

for (const [command, sentence] of [
  ['stats --range 1y', /^--range must be one of 24h, 7d, 30d$/],
  ['ca create --purpose dogs --reason test', /^--purpose must be one of people, servers$/],
  ['domains recipients example.org all', /^CHECK must be one of mail-server, users, none$/],
  ['certs profile a@example.org odd --reason test', /^PROFILE is not valid$/],
  ['reissue start --revocation-reason odd --reason test', /^--revocation-reason must be one of [\w, ]+$/],
  ['system log-level debug --minutes ten', /^--minutes must be a number$/],
  ['system log-level debug --minutes 1.5', /^--minutes must be a whole number$/],
  ['tokens create test --scope all --days 0', /^--days must be at least 1$/],
  ['audit stamps --every 99999999 --reason test', /^--every must be at most \d+$/],
  ['key-servers limits --wait 9999 --reason test', /^--wait must be at most \d{1,3}$/],
  ['connection-rules set-limits --size-mb 999999 --reason test', /^--size-mb must be at most \d{1,4}$/],
  [`devices remove scanner --reason ${'x'.repeat(9999)}`, /^--reason must have at most \d+ characters$/],
] as const) {
  it(`explains the invalid value in "${command.replace(/x{60,}/, 'VERY-LONG-TEXT')}"`, async () => {
    const { code, err } = await cli('--data', folder)(...command.split(' '));
    assert.equal(code, 1, err);
    assert.match(err.trimEnd(), sentence);
  });
}

it('keeps the message of a schema that explains its own limit', () => {
  const [issue] = z.object({ file: z.string().max(1, 'too large') }).safeParse({ file: 'ab' }).error!.issues;
  assert.equal(describeInvalid(toInvalidField(issue!)), 'file: too large');
});

for (const [command, megabytes, sentence] of [
  ['certs import FILE', 11, /larger than 10 MB/],
  ['users bulk-add FILE', 14, /larger than 10 MB/],
  ['users import FILE', 14, /larger than 10 MB/],
  ['timestamps set https://tsa.example --trust FILE --reason test', 1, /^the file is larger than 500 KB$/],
] as const) {
  it(`${command} says that ${megabytes} MB is too large`, async () => {
    const file = join(folder, 'large.csv');
    writeFileSync(file, randomBytes(megabytes * 1024 * 1024));
    const { code, err } = await cli('--data', folder)(...command.replace('FILE', file).split(' '));
    assert.equal(code, 1, err);
    assert.match(err.trim(), sentence);
  });
}
