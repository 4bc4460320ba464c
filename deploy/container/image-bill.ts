/** The image's bill of materials: Sealgate's components, the Debian packages, and a custom etcd if there is one. */

import { mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { checkVersion, formatEtcdVersion, parseEtcdVersion } from '#consensus/etcd/version-rules.ts';
import { billText, type Component, installedBill, withDebianPackages } from '../debian/bill-of-materials.ts';
import { sha256Of } from '../debian/provenance.ts';
import { ROOT, runTool } from '../debian/run-tool.ts';

const STATUS = 'var/lib/dpkg/status';

/** Describes a custom etcd binary. Throws if the gateway does not support its version. */
export function customEtcd(program: string): Component {
  const found = parseEtcdVersion(runTool(ROOT, program, '--version'));
  if (!found) throw new Error(`${program} does not report an etcd version`);
  const verdict = checkVersion(found);
  if (verdict.verdict === 'refused') throw new Error(verdict.reason);
  if (verdict.verdict === 'warned') console.error(verdict.reason);
  const version = formatEtcdVersion(found);
  const purl = `pkg:generic/etcd@${version}`;
  return {
    ...{ 'bom-ref': purl, type: 'application', name: 'etcd', version, purl },
    licenses: [{ license: { id: 'Apache-2.0' } }],
    hashes: [{ alg: 'SHA-256', content: sha256Of(program) }],
    properties: [{ name: 'sealgate:path', value: '/usr/bin/etcd' }],
  };
}

/** `tree` is the upper layer's folder, `debian` the base layer's tar file, and `scratch` a folder that does not exist yet. */
export function imageBill(
  tree: string,
  debian: string,
  others: readonly Component[],
  scratch: string,
): string {
  mkdirSync(scratch);
  runTool(scratch, 'tar', '-xf', debian, './usr/share/doc', `./${STATUS}`);
  const status = readFileSync(join(scratch, STATUS), 'utf8');
  const bill = withDebianPackages(installedBill(tree), status, {
    name: 'sealgate',
    type: 'container',
    root: scratch,
  });
  const imageRef = bill.metadata.component['bom-ref'];
  return billText({
    ...bill,
    components: [...bill.components, ...others],
    dependencies: bill.dependencies.map(({ ref, dependsOn }) => ({
      ref,
      dependsOn: ref === imageRef ? [...dependsOn, ...others.map((one) => one['bom-ref'])] : dependsOn,
    })),
  });
}
