/**
 * Canonical names for user attributes, whatever a spreadsheet, directory or rule calls them. Pure.
 *
 * `department`, `Abteilung` and `afdeling` are the same attribute. Unknown names are left unchanged.
 */

/** Lists the shared addresses that a user may sign as (domain/mail/author.ts). */
export const SIGN_AS_ATTRIBUTE = 'signAs';

/** Each attribute's column headings in English, German and Dutch spreadsheets, Active Directory and Exchange. */
const STANDARD_HEADINGS: Readonly<Record<string, readonly string[]>> = {
  department: ['department', 'dept', 'departmentname', 'abteilung', 'afdeling'],
  title: [
    'title',
    'jobtitle',
    'position',
    'funktion',
    'stelle',
    'berufsbezeichnung',
    'functie',
    'functietitel',
  ],
  employeeType: ['employeetype', 'mitarbeitertyp', 'mitarbeiterart', 'beschäftigungsart', 'medewerkertype'],
  company: ['company', 'firma', 'unternehmen', 'bedrijf', 'organisation', 'organization', 'organisatie'],
  division: ['division', 'bereich', 'geschäftsbereich', 'divisie'],
  office: ['office', 'physicaldeliveryofficename', 'büro', 'kantoor'],
  city: ['city', 'l', 'ort', 'stadt', 'plaats', 'stad'],
  location: ['location', 'standort', 'locatie', 'vestiging'],
  country: ['country', 'co', 'countryorregion', 'land'],
  costCenter: ['costcenter', 'costcentre', 'kostenstelle', 'kostenplaats'],
  [SIGN_AS_ATTRIBUTE]: ['signas'],
};

/** The user attributes read from a directory, by their Active Directory and Exchange names. All are standard attributes. */
export const DIRECTORY_ATTRIBUTES: readonly string[] = [
  'department',
  'title',
  'employeeType',
  'company',
  'division',
  'physicalDeliveryOfficeName',
  'l',
  'co',
  ...Array.from({ length: 15 }, (_, i) => `extensionAttribute${i + 1}`),
];

const ATTRIBUTE_BY_HEADING = new Map(
  Object.entries(STANDARD_HEADINGS).flatMap(([name, headings]) =>
    headings.map((heading) => [heading, name] as const),
  ),
);

/** The standard attribute for a column heading or a name in a rule, or null if there is none. */
export function findStandardAttribute(rawName: string): string | null {
  const normalized = rawName.toLowerCase().replace(/[\s._-]+/g, '');
  // The custom attributes of Active Directory and Exchange.
  const custom = /^(?:extension|custom)attribute(\d{1,2})$/.exec(normalized);
  return custom ? `extensionAttribute${custom[1]}` : (ATTRIBUTE_BY_HEADING.get(normalized) ?? null);
}

/**
 * Further column headings, which apply only when a file is read. Lists and rules that use one of them as an attribute's
 * own name must keep matching, so `attributeName` leaves them unchanged.
 */
const EXTRA_HEADINGS: Readonly<Record<string, readonly string[]>> = {
  department: ['service', 'département'],
  title: ['employeetitle', 'fonction', 'poste'],
  company: ['companyname', 'firmenname', 'bedrijfsnaam', 'société', 'entreprise'],
  office: ['officelocation', 'bürostandort', 'bureau'],
  city: ['ville'],
  country: ['countryregion', 'landregion', 'landregio', 'pays', 'paysrégion'],
  costCenter: ['centredecoût', 'centredecoûts'],
};

/** Searches only `EXTRA_HEADINGS`. `key` is a heading in lower case, without spaces and punctuation. */
export const findAttributeByHeading = (key: string): string | null =>
  Object.keys(EXTRA_HEADINGS).find((name) => EXTRA_HEADINGS[name]?.includes(key)) ?? null;

export const attributeName = (rawName: string): string => findStandardAttribute(rawName) ?? rawName.trim();
