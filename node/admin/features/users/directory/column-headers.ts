/** What the columns of a list are, by their titles in English, German and Dutch, and as Active Directory and Exchange name them. */
import { standardAttribute } from '#domain/users/attribute-names.ts';

export type ColumnRole =
  | 'address'
  /** Another address of the same person, or several. */
  | 'other-address'
  /** An address where there is no better one. */
  | 'login'
  /** A name by which lists of groups call the person. */
  | 'known-as'
  /** The groups that this person or group is in. */
  | 'member-of'
  /** One group: this line is about a member of it. */
  | 'group'
  | 'members'
  | 'attribute'
  | 'other';

const JOBS: readonly (readonly [ColumnRole, RegExp])[] = [
  ['address', /^(?:primary|windows|work|business|geschäftliche)?(?:e?mail|smtp)(?:address|adresse|adres)?$/],
  ['other-address', /^(?:proxyaddresses|emailaddresses|aliases|aliasadressen)$/],
  ['login', /^(?:userprincipalname|upn|benutzerprinzipalname)$/],
  [
    'member-of',
    /^(?:memberof|groups|gruppen|groepen|mitgliedvon|mitgliedschaften|lidvan|groupmemberships?)$/,
  ],
  [
    'group',
    /^(?:group|gruppe|groep|groupname|gruppenname|groepsnaam|distributionlist|verteiler|distributielijst)$/,
  ],
  [
    'members',
    /^(?:members?|uniquemember|memberuid|mitglied(?:er)?|leden|lid|(?:member|mitglied)s?(?:e?mail|adresse|address))$/,
  ],
  [
    'known-as',
    /^(?:dn|distinguishedname|objectsid|samaccountname|cn|name|displayname|fullname|anzeigename|vollständigername|weergavenaam|naam)$/,
  ],
];

/** `member;range=0-1499` is how Active Directory gives a part of a long list. */
export const normaliseHeader = (title: string): string =>
  title
    .normalize('NFC')
    .toLowerCase()
    .replace(/;range=.*$/, '')
    .replace(/[\s._-]+/g, '');

/** Of the column that has the distinguished name. */
export const isPlaceTitle = (title: string): boolean =>
  /^(?:dn|distinguishedname)$/.test(normaliseHeader(title));

/** `wanted`: columns that an operator takes besides the usual ones, by `plainTitle`. */
export function jobOf(title: string, wanted: ReadonlySet<string>): ColumnRole {
  const plain = normaliseHeader(title);
  if (plain === 'uid') return wanted.has(plain) ? 'attribute' : 'known-as';
  const job = JOBS.find(([, titles]) => titles.test(plain))?.[0];
  if (job) return job;
  return plain !== '' && (standardAttribute(title) !== null || wanted.has(plain)) ? 'attribute' : 'other';
}
