/** The GitHub workflows, checked with actionlint, which passes their scripts to ShellCheck. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { globSync, readFileSync } from 'node:fs';
import { delimiter, resolve } from 'node:path';
import { describe, it } from 'node:test';
import { parse } from 'yaml';

interface Job {
  readonly needs?: string;
  readonly permissions: Readonly<Record<string, string>>;
}

const env = { ...process.env, PATH: resolve('.build/actionlint/bin') + delimiter + process.env.PATH };
const skip =
  ['actionlint', 'shellcheck'].some((program) => spawnSync(program, ['--version'], { env }).status !== 0) &&
  'no actionlint: put it and shellcheck into the search path, or install micromamba and run npm run test:integration';

describe('the workflows', () => {
  it('pass actionlint', { skip }, () => {
    const files = globSync('.github/workflows/*');
    const { status, stdout, stderr } = spawnSync('actionlint', files, { env, encoding: 'utf8' });
    assert.equal(status, 0, stdout + stderr);
  });

  it('keep the Debian base of the disk image as an artifact', () => {
    const workflow = parse(readFileSync('.github/workflows/release.yml', 'utf8'));
    const steps: readonly { readonly with?: Record<string, unknown> }[] = workflow.jobs.build.steps;
    const upload = steps.find((step) => step.with?.name === 'disk-image-base');
    assert.equal(upload?.with?.path, '.build/disk-image/base-*.tar');
  });

  it('build a release without secrets, and publish nothing before it is signed', () => {
    const workflow = parse(readFileSync('.github/workflows/release.yml', 'utf8'));
    const { build, sign, ...publishers }: Record<string, Job> = workflow.jobs;
    assert.deepEqual(workflow.permissions, {});
    assert.deepEqual(build!.permissions, { contents: 'read' });
    assert.doesNotMatch(JSON.stringify(build), /secrets\.|--trial/);
    assert.match(JSON.stringify(sign), /sign-release\.ts/);
    const waitsForSignature = ({ needs }: Job): boolean =>
      needs === 'sign' || (needs !== undefined && waitsForSignature(workflow.jobs[needs]));
    for (const [name, job] of Object.entries(publishers)) assert.ok(waitsForSignature(job), name);
  });
});
