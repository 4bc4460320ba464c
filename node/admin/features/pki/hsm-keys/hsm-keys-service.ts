/** Private keys in hardware security modules, for the management: by the read models and the choice in the log. */
import { existsSync } from 'node:fs';
import { ALL_DOMAINS } from '#domain/pki/certificates/certificate-profile.ts';
import {
  KEY_RESIDENCE_STREAM,
  type KeyResidence,
  keyResidenceDecider,
} from '#domain/pki/keys/key-storage-policy.ts';
import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { gatewaysOf } from '#node/admin/server/api/gateways-of.ts';
import { type PortParts, perform, seen, unavailable } from '#node/admin/server/api/service-deps.ts';
import type { ClusterClient } from '#node/cluster/administration/client.ts';
import { caSettingsOf } from '#node/pki/ca/ca-ports.ts';
import { profileFor } from '#node/pki/ca/effective-profile.ts';
import { readKeyResidence } from '#node/pki/ca/generate-key.ts';
import { hsmConsole } from '#node/pki/hsm/client.ts';
import type { KeyAlgorithm } from '#node/pki/keys/port.ts';
import type { OwnKey } from '#projections/own-keys.ts';
import { handleSearch } from './find-handles.ts';
import type { ResidentKeyRow, ResidentKeysPort } from './hsm-keys-types.ts';
import { tokenLack } from './token-capabilities.ts';

const NO_HSM =
  'This gateway has no HSM. Enter it as `hsm` in sealgate.yaml first: docs/guides/hsm.md says how.';

export function residentKeysPort(
  parts: PortParts & { readonly cluster: Pick<ClusterClient, 'view'> },
): ResidentKeysPort {
  const { models, keys, settings, layout } = parts;
  const hasHsm = settings.hsm !== undefined;
  return {
    async read() {
      const names = new Map((await gatewaysOf(parts)).map(({ node, name }) => [node, name]));
      const use = parts.past ? null : await keys.residentUse({}).catch(() => null);
      const asked = use?.asked.map((one) => ({ ...one, gateway: names.get(one.gateway) ?? one.gateway }));
      return {
        residence: await readKeyResidence(parts),
        hasHsm,
        keys: [...models.ownKeys.all()].flatMap((key) => rowsOf(key, names)),
        use: use && { ...use, asked: asked ?? [] },
      };
    },
    async find() {
      if (!hasHsm) throw new AdminRefusal('not-allowed', NO_HSM);
      const found = await handleSearch(parts, Date.now)
        .look('all')
        .catch((error: Error) => {
          throw unavailable(error);
        });
      await seen(parts);
      return found;
    },
    async choose({ authorities, signing, decryption, dkim }, by) {
      const wantsAny = authorities || signing || decryption || dkim;
      if (wantsAny && !hasHsm && !existsSync(layout.clusterFile))
        throw new AdminRefusal('not-allowed', NO_HSM);
      const lack =
        wantsAny && hasHsm ? await lackFor(parts, { authorities, signing, decryption, dkim }) : null;
      if (lack !== null) throw new AdminRefusal('not-allowed', lack);
      const choice = { authorities, signing, decryption, dkim, at: by.atMs };
      const command = { type: 'ChooseKeyResidence', ...choice } as const;
      await perform(parts, keyResidenceDecider, KEY_RESIDENCE_STREAM, command, by);
    },
  };
}

/** A token that does not answer now lacks nothing, as far as anybody knows. */
async function lackFor(parts: PortParts, wanted: KeyResidence): Promise<string | null> {
  const hsm = hsmConsole(parts.layout);
  const status = await hsm.status({}).catch(() => null);
  hsm.close();
  if (!status || status.lacks.length === 0) return null;
  const ca = caSettingsOf(parts.settings);
  const people: KeyAlgorithm['type'][] = [];
  const domains = [...parts.models.people.domains()].map(({ domain }) => domain);
  for (const domain of domains.length > 0 ? domains : [ALL_DOMAINS])
    people.push((await profileFor(parts, ca, domain, { certificatesPerPerson: 'two' })).algorithm.type);
  return tokenLack(status.lacks, wanted, { authorities: [ca.issuingKey.type, ca.serversKey.type], people });
}

/** `names`: of the gateways that are in the cluster now. */
function rowsOf({ facts, status }: OwnKey, names: ReadonlyMap<string, string>): ResidentKeyRow[] {
  const { keyId, owner, usage, resident } = facts;
  if (!resident) return [];
  const name = owner.kind === 'person' ? owner.address : owner.id;
  const handles = Object.entries(resident).filter(([node]) => names.has(node));
  const gateways = handles.map(([node]) => names.get(node)!).sort();
  const tokens = new Set(handles.map(([, uri]) => uri)).size;
  return [{ keyId, owner: name, usage, status, gateways, tokens }];
}
