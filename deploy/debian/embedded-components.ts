/** Libraries that are compiled into the binaries of npm packages, and so appear in no lockfile. */
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ThirdPartyComponent } from './bill-of-materials.ts';
import { sha256File } from './provenance.ts';
import { runScript, runTool } from './run-tool.ts';

/** By licence, named as in `process.versions`. If a newer Node adds a library, the build fails until it is listed here. */
const NODE_LIBRARIES: Readonly<Record<string, string>> = {
  MIT: 'acorn ada ares brotli llhttp merve nbytes ncrypto nghttp2 nghttp3 ngtcp2 simdutf undici uv uvwasi',
  'MIT AND Apache-2.0': 'amaro',
  'Apache-2.0': 'openssl simdjson',
  'BSD-3-Clause': 'v8 zstd',
  'Unicode-3.0': 'cldr icu unicode',
  blessing: 'sqlite',
  Zlib: 'zlib',
  'LicenseRef-public-domain': 'tz',
};
const nodeLibraryLicence = (name: string): string =>
  Object.entries(NODE_LIBRARIES).find(([, names]) => names.split(' ').includes(name))?.[0] ?? '';

const ABI_VERSIONS = ['modules', 'napi'];
const UPSTREAM_NAMES: Readonly<Record<string, string>> = { ares: 'c-ares', uv: 'libuv', tz: 'tzdata' };

interface Library {
  readonly name: string;
  readonly version: string;
  readonly licence: string;
  /** The binary that it is compiled into. */
  readonly path: string;
  readonly text: string;
}

function createComponent({ name, version, licence, path, text }: Library): ThirdPartyComponent {
  const purl = `pkg:generic/${name}@${encodeURIComponent(version)}`;
  const ref = `${path}#${name}`;
  return { ref, type: 'library', name, version, purl, licence, text, paths: [path], dependencies: [] };
}

function nodeComponents(program: string, folder: string): ThirdPartyComponent[] {
  const path = `${folder}/bin/node`;
  const output = runTool(program, join(program, path), '--print', 'JSON.stringify(process.versions)');
  const { node, ...libraries } = JSON.parse(output) as Record<string, string>;
  const text = `Compiled into Node.js. Their notices are part of the text of node-linux-${process.arch} in this file.`;
  return [
    {
      ...createComponent({ name: 'node', version: node!, licence: 'MIT', path, text }),
      type: 'application',
      sha256: sha256File(join(program, path)),
    },
    ...Object.entries(libraries)
      .filter(([name, version]) => version !== '' && !ABI_VERSIONS.includes(name))
      .map(([name, version]) =>
        createComponent({
          name: UPSTREAM_NAMES[name] ?? name,
          version,
          licence: nodeLibraryLicence(name),
          path,
          text,
        }),
      ),
  ];
}

function leveldbComponents(program: string, folder: string): ThirdPartyComponent[] {
  const read = (path: string): string => readFileSync(join(program, folder, path), 'utf8');
  const path = `${folder}/prebuilds/linux-${process.arch}`;
  const [leveldb] = globSync('deps/leveldb/leveldb-*', { cwd: join(program, folder) });
  const header = read('deps/snappy/linux/snappy-stubs-public.h');
  const snappy = [...header.matchAll(/^#define SNAPPY_(?:MAJOR|MINOR|PATCHLEVEL) (\d+)/gm)].map(
    ([, digits]) => digits,
  );
  return [
    createComponent({
      name: 'leveldb',
      version: leveldb!.split('-').at(-1)!,
      licence: 'BSD-3-Clause',
      path,
      text: read(`${leveldb}/LICENSE`),
    }),
    createComponent({
      name: 'snappy',
      version: snappy.join('.'),
      licence: 'BSD-3-Clause',
      path,
      text: read('deps/snappy/snappy/COPYING'),
    }),
  ];
}

function harfbuzzComponents(program: string, folder: string): ThirdPartyComponent[] {
  const script = "console.log((await import('harfbuzzjs')).versionString())";
  const version = runScript(program, script).trim();
  const text = readFileSync(join(import.meta.dirname, 'licences/harfbuzz.txt'), 'utf8');
  return [
    createComponent({
      name: 'harfbuzz',
      version,
      licence: 'MIT-Modern-Variant',
      path: `${folder}/dist/harfbuzz.wasm`,
      text,
    }),
  ];
}

function pkcs11Components(program: string, folder: string): ThirdPartyComponent[] {
  const read = (path: string): string => readFileSync(join(program, folder, path), 'utf8');
  const path = `${folder}/build/Release/pkcs11.node`;
  const { version, license } = JSON.parse(read('package.json'));
  const header = /\/\* (License to copy.*?)\*\//s.exec(read('includes/pkcs11/pkcs11.h'))?.[1] ?? '';
  const notice = header.replace(/^ \* ?/gm, '');
  const types = read('includes/pkcs11/pkcs11t.h');
  const cryptoki = [...types.matchAll(/^#define CRYPTOKI_VERSION_M(?:AJ|IN)OR +(\d+)/gm)].map(
    ([, digits]) => digits,
  );
  const compiled =
    'Compiled by the build of this package from the sources of pkcs11js, whose text is in this file.';
  return [
    {
      ...createComponent({ name: 'pkcs11.node', version, licence: license, path, text: compiled }),
      sha256: sha256File(join(program, path)),
    },
    createComponent({
      name: 'cryptoki-headers',
      version: cryptoki.join('.'),
      licence: 'LicenseRef-RSA-Cryptoki',
      path,
      text: notice,
    }),
  ];
}

const SCANNERS: Readonly<Record<string, (program: string, folder: string) => ThirdPartyComponent[]>> = {
  [`node-linux-${process.arch}`]: nodeComponents,
  'classic-level': leveldbComponents,
  harfbuzzjs: harfbuzzComponents,
  pkcs11js: pkcs11Components,
};

/** The components embedded in the npm package `name` in `folder`. Throws if the package has a binary that is not described here. */
export function findEmbeddedComponents(program: string, folder: string, name: string): ThirdPartyComponent[] {
  if (Object.hasOwn(SCANNERS, name)) return SCANNERS[name]!(program, folder);
  const [binary] = globSync('**/*.{node,wasm,so}', {
    cwd: join(program, folder),
    exclude: ['node_modules/**'],
  });
  if (binary)
    throw new Error(
      `${folder}/${binary}: say in deploy/debian/embedded-components.ts what is compiled into it`,
    );
  return [];
}
