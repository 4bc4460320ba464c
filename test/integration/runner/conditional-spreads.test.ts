/** The compiler checks every field of a plan, because the lint rule rejects the spreads that would hide one from it. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { after, describe, it } from 'node:test';
import ts from 'typescript';

const ROOT = join(import.meta.dirname, '../../..');

const REJECTED = [
  '{ ...(a && { toClinet: true }) }',
  '{ a, ...(a ? { b } : {}) }',
  '{ ...(a ? {} : { b }), a }',
  '{ ...(a && b && { b }) }',
  '{ a: { ...(a && b) } }',
  '{ ...(a ? b : undefined) }',
  'a ? { b } : {}',
  'a ? {} : { b }',
];
const ACCEPTED = [
  '{ b: a ? b : undefined }',
  'a ? { ...b, a } : b',
  'a ? { a } : { b }',
  '{ ...(a ?? b) }',
  '{ list: [...(a ? [b] : [])] }',
  '{ most: Math.max(...(a ? [b] : [])) }',
];
/** The rule for all folders must still apply in these. */
const SPREAD_LITERAL = '{ ...{ a, b } }';

describe('the lint rule against conditional spreads', () => {
  const project = mkdtempSync(join(tmpdir(), 'sealgate-lint-'));
  after(() => rmSync(project, { recursive: true }));
  for (const path of ['biome.json', 'test/support/runner'])
    cpSync(join(ROOT, path), join(project, path), { recursive: true });

  function findRejected(path: string): string[] {
    const samples = [...REJECTED, ...ACCEPTED, SPREAD_LITERAL];
    mkdirSync(dirname(join(project, path)), { recursive: true });
    writeFileSync(join(project, path), samples.map((sample) => `use(${sample});\n`).join(''));
    const biome = join(ROOT, 'node_modules/@biomejs/biome/bin/biome');
    const args = [biome, 'lint', '--reporter=github', path];
    const { stdout } = spawnSync(process.execPath, args, { cwd: project, encoding: 'utf8' });
    const lines = [...stdout.matchAll(/title=plugin,.*?,line=(\d+),/g)].map(([, line]) => Number(line));
    return samples.filter((_, index) => lines.includes(index + 1));
  }

  for (const path of ['domain/policy/planning/sample.ts', 'node/mail/protect/sample.ts'])
    it(`applies to ${dirname(path)}`, () => {
      assert.deepEqual(findRejected(path), [...REJECTED, SPREAD_LITERAL]);
    });

  it('does not apply elsewhere', () => {
    assert.deepEqual(findRejected('node/admin/sample.ts'), [SPREAD_LITERAL]);
  });
});

it('a misspelt optional field does not compile', () => {
  const typos = [
    { path: 'domain/policy/planning/plan-pass.ts', field: 'toClient', typo: 'toClinet' },
    {
      path: 'node/mail/pipeline/classify/gather-facts.ts',
      field: 'allowedMethods',
      typo: 'alowedMethods',
    },
  ];
  const sources = new Map(
    typos.map(({ path, field, typo }) => [
      join(ROOT, path),
      readFileSync(join(ROOT, path), 'utf8').replace(` ${field}: `, ` ${typo}: `),
    ]),
  );
  const { config } = ts.readConfigFile(join(ROOT, 'tsconfig.json'), ts.sys.readFile);
  const { options } = ts.convertCompilerOptionsFromJson(config.compilerOptions, ROOT);
  const host = ts.createCompilerHost(options);
  host.readFile = (path) => sources.get(path) ?? ts.sys.readFile(path);
  const program = ts.createProgram([...sources.keys()], options, host);
  for (const { path, typo } of typos) {
    const errors = program
      .getSemanticDiagnostics(program.getSourceFile(join(ROOT, path)))
      .map(({ messageText }) => ts.flattenDiagnosticMessageText(messageText, ' '));
    assert.match(errors.join('\n'), new RegExp(`'${typo}' does not exist in type`), path);
  }
});
