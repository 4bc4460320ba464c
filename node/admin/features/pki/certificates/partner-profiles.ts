/** The capabilities of external users' mail clients: as announced, or from a profile that an operator chose. */

import { fromBase64Url, toBase64Url } from '#domain/kernel/canonical-json.ts';
import {
  type Capability,
  capabilitiesInUse,
  PROFILE_NAMES,
  partnerDecider,
  partnerStream,
} from '#domain/pki/partners/partner.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { perform, type ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import type { AlgorithmIdentifier } from '#node/formats/crypto/asn1/algorithm-identifier.ts';
import { chooseEncryptionAlgorithms, signatureKind } from '#node/formats/crypto/cms/choose-algorithms.ts';
import { contentCipherText } from '#node/formats/crypto/cms/content-cipher.ts';
import { addedProfileNames } from '#node/formats/crypto/cms/extension-registry.ts';
import { capabilitiesOfProfile, capabilityText } from '#node/formats/crypto/cms/sending-profiles.ts';
import { readCertificate } from '#node/formats/crypto/x509/certificate.ts';
import type { KnownCertificate } from '#projections/certificates.ts';
import type { ReadModels } from '#projections/read-models.ts';
import type { PartnerAbilities, ProfileChoice } from './certificates-types.ts';
import { targetOf } from './key-assignments.ts';

const identifierOf = ({ oid, parameters }: Capability): AlgorithmIdentifier => ({
  oid,
  parameters: parameters === null ? null : fromBase64Url(parameters),
});

/** The capabilities for each address of an external certificate. */
export function abilitiesOf(models: ReadModels, known: KnownCertificate): PartnerAbilities[] {
  if (known.facts.usages.includes('ca') || known.facts.keyId !== null) return [];
  return known.facts.addresses.map((address) => {
    const partner = models.partners.inForce(address);
    const inUse = capabilitiesInUse(partner)?.map(identifierOf) ?? null;
    return {
      address,
      announced: partner.announced?.capabilities.map((c) => capabilityText(identifierOf(c))) ?? [],
      announcedAtMs: partner.announced?.signedAt ?? null,
      profile: partner.profile?.name ?? 'automatic',
      form: partner.form ?? {},
      ...algorithmsFor(known, inUse),
    };
  });
}

function algorithmsFor(
  { facts }: KnownCertificate,
  capabilities: readonly AlgorithmIdentifier[] | null,
): { content: string; keyTransport: string; signature: 'ml-dsa' | 'pss' | 'pkcs1' } {
  const certificate = readCertificate(fromBase64Url(facts.der));
  const { algorithm, recipients } = chooseEncryptionAlgorithms([{ certificate, capabilities }]);
  const type = certificate.publicKey?.asymmetricKeyType ?? '';
  const nonRsaTransport = type.startsWith('ml-kem') ? 'ml-kem' : 'ecdh';
  return {
    content: contentCipherText(algorithm),
    keyTransport: type === 'rsa' ? (recipients[0]?.transport ?? '') : nonRsaTransport,
    signature: signatureKind(capabilities),
  };
}

const resolveChoice = <V extends string>(
  requested: V | 'rules' | undefined,
  before: V | undefined,
): V | undefined => (requested === 'rules' ? undefined : (requested ?? before));

export async function chooseProfile(deps: ServiceDeps, request: ProfileChoice, by: Actor): Promise<void> {
  const address = targetOf(request.address);
  const known = capabilitiesOfProfile(request.profile);
  if (known === null) {
    const names = [...PROFILE_NAMES, ...addedProfileNames()].join(', ');
    throw new AdminRefusal('malformed', 'certificates.unknownProfile', {
      profile: request.profile,
      available: names,
    });
  }
  const capabilities = known.map(({ oid, parameters }) => ({
    oid,
    parameters: parameters === null ? null : toBase64Url(parameters),
  }));
  const before = deps.models.partners.ofAddress(address).form;
  const command = {
    type: 'ChooseProfile',
    address,
    profile: request.profile,
    capabilities,
    form: {
      signForm: resolveChoice(request.signForm, before?.signForm),
      headers: resolveChoice(request.headers, before?.headers),
    },
  } as const;
  await perform(deps, partnerDecider, partnerStream(address), command, by);
}
