/**
 * Names of attributes of people: one for each, whatever a spreadsheet, a directory or a rule calls it. Pure.
 *
 * `department`, `Abteilung` and `afdeling` are the same attribute. Any other name stays as it is written.
 */

/** Each with the titles that Excel sheets in English, German and Dutch, Active Directory and Exchange give it. */
const KNOWN: Readonly<Record<string, readonly string[]>> = {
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
};

/** What is read of people in a directory, as Active Directory and Exchange call it; each is a usual one. */
export const DIRECTORY_ATTRIBUTES: readonly string[] = [
  ...['department', 'title', 'employeeType', 'company', 'division', 'physicalDeliveryOfficeName', 'l', 'co'],
  ...Array.from({ length: 15 }, (_, i) => `extensionAttribute${i + 1}`),
];

const BY_TITLE = new Map(
  Object.entries(KNOWN).flatMap(([name, titles]) => titles.map((title) => [title, name] as const)),
);

/** Of a column or of a name in a rule; null: it is none of the usual ones. */
export function standardAttribute(written: string): string | null {
  const plain = written.toLowerCase().replace(/[\s._-]+/g, '');
  // Fields of Active Directory and Exchange that each company uses as it likes.
  const own = /^(?:extension|custom)attribute(\d{1,2})$/.exec(plain);
  return own ? `extensionAttribute${own[1]}` : (BY_TITLE.get(plain) ?? null);
}

export const attributeName = (written: string): string => standardAttribute(written) ?? written.trim();
