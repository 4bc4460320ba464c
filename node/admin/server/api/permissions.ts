/**
 * The permissions that roles consist of: to see an area of the gateway, and to change it. Names are in the log, so they stay.
 *
 * Each of the seven roles changes exactly its own areas (`role`); a test compares that with roles.ts. No permission makes
 * operators, roles or tokens: whoever could do that would be an administrator.
 */
import type { Role } from '#domain/admin/operators/role.ts';
import { PROCEDURE_ACCESS } from './roles.ts';

interface Area {
  /** Who changes it beside the administrator; null: there is nothing to change, or only for him. */
  readonly role: Role | null;
  /** Topics and single procedures; one that is named itself belongs where it is named. */
  readonly has: string;
  /** What its pages read of other areas. */
  readonly reads?: string;
}

const AREAS = {
  mails: { role: null, has: 'mails' },
  queue: { role: 'network-operator', has: 'queue webmail.recall', reads: 'mails.list mails.get' },
  'mail-flow': {
    role: 'network-operator',
    has: `door tlsOut cloud cloudGuide devices dkim people.domains people.addDomain people.setDomainLanguage
      people.setRecipientCheck people.setPublished people.removeDomain webmail.servers webmail.addServer webmail.removeServer`,
    reads: 'webmail.policy webmail.statistics',
  },
  network: {
    role: 'network-operator',
    has: 'network settings.changeNetwork',
    reads: 'settings.state settings.preview',
  },
  people: {
    role: 'user-operator',
    has: 'people deputies directory directories',
    reads: 'people.domains',
  },
  erasure: { role: 'user-operator', has: 'erasure', reads: 'people.domains' },
  partners: {
    role: 'user-operator',
    has: 'pdf webmail',
    reads: 'pdf.policy webmail.policy webmail.servers',
  },
  certificates: {
    role: 'ca-operator',
    has: 'certificates domainKeys imports keySearch timeStamps checkpointStamps',
    reads: `authorities.list authorities.undecided authorities.requests issuers.list issuance.profiles issuance.reissue
      residentKeys.read`,
  },
  authorities: {
    role: 'ca-operator',
    has: 'authorities issuers issuance residentKeys',
    reads: 'certificates.list certificates.get certificates.export',
  },
  'private-keys': {
    role: 'ca-operator',
    has: 'certificates.exportPrivate certificates.recoverable certificates.recover authorities.saveKey',
    reads: 'certificates.list certificates.get',
  },
  rules: {
    role: 'policy-operator',
    has: `policy decisions notices pdf.policy pdf.setPolicy pdf.templates pdf.preview pdf.setTemplate pdf.removeTemplate
      webmail.policy webmail.setPolicy`,
    reads: `directory.lists directory.names directory.about directory.person timeStamps.servers mails.list mails.get
      pdf.statistics webmail.statistics`,
  },
  cluster: { role: 'system-operator', has: 'cluster keyHome upgrade' },
  system: {
    role: 'system-operator',
    has: 'system serverCertificates alarms settings setup mailbox',
    reads: 'mails.flow',
  },
  backup: { role: 'system-operator', has: 'backups' },
  log: { role: null, has: 'audit logExport' },
  operators: { role: null, has: 'operators signIn roles tokens' },
} as const satisfies Record<string, Area>;

type AreaName = keyof typeof AREAS;

export interface Permission {
  /** `see-queue`, `change-queue` */
  readonly name: string;
  readonly area: AreaName;
  /** Of the seven roles, the one that has this permission to change; null: it is one to see. */
  readonly role: Role | null;
  readonly procedures: readonly string[];
}

const words = (text = ''): string[] => text.split(/\s+/).filter(Boolean);
const rows = Object.entries(AREAS) as [AreaName, Area][];
const AREA_BY_NAME = new Map(
  rows.flatMap(([area, { has }]) => words(has).map((name) => [name, area] as const)),
);

export function areaOf(procedure: string): AreaName | null {
  return AREA_BY_NAME.get(procedure) ?? AREA_BY_NAME.get(procedure.split('.')[0] ?? '') ?? null;
}

function openTo(role: Role, area: AreaName): string[] {
  return Object.entries(PROCEDURE_ACCESS).flatMap(([name, access]) =>
    areaOf(name) === area && typeof access !== 'string' && access.includes(role) ? [name] : [],
  );
}

/** Who changes an area sees it, too. */
export const PERMISSIONS: readonly Permission[] = rows.flatMap(([area, { role, reads }]) => {
  const seen = [...openTo('auditor', area), ...words(reads)];
  const see = { name: `see-${area}`, area, role: null, procedures: seen };
  if (role === null) return [see];
  return [
    see,
    { name: `change-${area}`, area, role, procedures: [...new Set([...seen, ...openTo(role, area)])] },
  ];
});
