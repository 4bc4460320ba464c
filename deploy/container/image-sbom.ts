/** The image's bill of materials: Sealgate's components, the Debian packages, and a custom etcd if there is one. */

import { mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { checkVersion, formatEtcdVersion, parseEtcdVersion } from '#consensus/etcd/version-rules.ts';
import {
  type Component,
  formatSbom,
  readInstalledSbom,
  withDebianPackages,
} from '../debian/bill-of-materials.ts';
import { sha256File } from '../debian/provenance.ts';
import { ROOT, runTool } from '../debian/run-tool.ts';

const DPKG_STATUS_PATH = 'var/lib/dpkg/status';

/** Describes a custom etcd binary. Throws if the gateway does not support its version. */
export function describeCustomEtcd(program: string): Component {
  const parsed = parseEtcdVersion(runTool(ROOT, program, '--version'));
  if (!parsed) throw new Error(`${program} does not report an etcd version`);
  const versionCheck = checkVersion(parsed);
  if (versionCheck.verdict === 'refused') throw new Error(versionCheck.reason);
  if (versionCheck.verdict === 'warned') console.error(versionCheck.reason);
  const version = formatEtcdVersion(parsed);
  const purl = `pkg:generic/etcd@${version}`;
  return {
    'bom-ref': purl,
    type: 'application',
    name: 'etcd',
    version,
    purl,
    licenses: [{ license: { id: 'Apache-2.0' } }],
    hashes: [{ alg: 'SHA-256', content: sha256File(program) }],
    properties: [{ name: 'sealgate:path', value: '/usr/bin/etcd' }],
  };
}

/** `tree` is the upper layer's folder, `debian` the base layer's tar file, and `scratch` a folder that does not exist yet. */
export function buildImageSbom(
  tree: string,
  debian: string,
  extraComponents: readonly Component[],
  scratch: string,
): string {
  mkdirSync(scratch);
  runTool(scratch, 'tar', '-xf', debian, './usr/share/doc', `./${DPKG_STATUS_PATH}`);
  const status = readFileSync(join(scratch, DPKG_STATUS_PATH), 'utf8');
  const sbom = withDebianPackages(readInstalledSbom(tree), status, {
    name: 'sealgate',
    type: 'container',
    root: scratch,
  });
  const imageRef = sbom.metadata.component['bom-ref'];
  return formatSbom({
    ...sbom,
    components: [...sbom.components, ...extraComponents],
    dependencies: sbom.dependencies.map(({ ref, dependsOn }) => ({
      ref,
      dependsOn:
        ref === imageRef
          ? [...dependsOn, ...extraComponents.map((component) => component['bom-ref'])]
          : dependsOn,
    })),
  });
}
