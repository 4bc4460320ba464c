/**
 * Recognises the formats in which medical software exchanges patient data, anywhere in a text. The expressions have a
 * bounded length, so JavaScript's own matcher runs them in linear time.
 */
import type { Search } from './text-windows.ts';

/** The FHIR resources that describe a patient. Those with everyday names, such as `Task`, count by their reference to one. */
const FHIR_RESOURCES =
  `Patient RelatedPerson AdverseEvent AllergyIntolerance Appointment AppointmentResponse BodyStructure
  CarePlan CareTeam Claim ClaimResponse ClinicalImpression CommunicationRequest Composition Condition Consent Coverage
  CoverageEligibilityRequest CoverageEligibilityResponse DetectedIssue DeviceRequest DeviceUsage DeviceUseStatement
  DiagnosticOrder DiagnosticReport DocumentManifest DocumentReference Encounter EpisodeOfCare ExplanationOfBenefit
  FamilyMemberHistory GenomicStudy ImagingSelection ImagingStudy Immunization ImmunizationEvaluation
  ImmunizationRecommendation MedicationAdministration MedicationDispense MedicationOrder MedicationRequest
  MedicationStatement MolecularSequence NutritionIntake NutritionOrder Observation Procedure ProcedureRequest
  QuestionnaireResponse ReferralRequest RiskAssessment ServiceRequest Specimen VisionPrescription`.replace(
    /\s+/g,
    '|',
  );

/** Also escaped within another string, doubled in CSV, or curled by a word processor. */
const QUOTE = String.raw`\\{0,3}["'“”„]{1,2}`;
const COLON = String.raw`${QUOTE}\s{0,9}:\s{0,9}`;
const XML_PREFIX = String.raw`(?:[\w.-]{1,30}:)?`;
const GAP = String.raw`\s{0,200}(?:<!--[^<>]{0,200}>\s{0,200})?`;
/** The rest of a start tag that has attributes or children, unlike one that a sentence mentions. */
const TAG_END = String.raw`(?:\s{1,200}[\w:.-]{1,40}\s?=|\s?>\s{0,200}<)`;
const NEXT_LINE = String.raw` ?\n[\n> ]{0,8}`;

const pattern = (...alternatives: string[]): RegExp => new RegExp(alternatives.join('|'), 'g');

const MARKUP_SIGNATURES: readonly (readonly [format: string, signature: RegExp])[] = [
  ['hl7-v2', pattern(String.raw`<${XML_PREFIX}(?:MSH\.[12]|PID\.[35])>[^<]{0,200}<`)],
  [
    'hl7-v3',
    pattern(
      String.raw`<${XML_PREFIX}(?:ClinicalDocument|recordTarget|patientRole|[A-Z]{4}_IN\d{6}\w{0,8})${TAG_END}`,
    ),
  ],
  [
    'fhir',
    pattern(
      String.raw`<${XML_PREFIX}(?:${FHIR_RESOURCES})\s[^<>]{0,300}hl7\.org/fhir`,
      `<${XML_PREFIX}(?:resource|contained)>${GAP}<${XML_PREFIX}(?:${FHIR_RESOURCES})${TAG_END}`,
      String.raw`<${XML_PREFIX}reference\s{1,9}value=${QUOTE}Patient/\w`,
      String.raw`<${XML_PREFIX}(?:subject|patient)>${GAP}<${XML_PREFIX}reference\s{1,9}value=`,
      `<${XML_PREFIX}system value="[^"<>]{1,60}/(?:kvid-10|bsn|nhs-number)" ?/>${GAP}<${XML_PREFIX}value value=`,
    ),
  ],
  ['dicom', pattern(`<${XML_PREFIX}(?:DicomAttribute|element|attr) [^<>]{0,80}tag="0010,?0010"`)],
  ['medication-plan', pattern(String.raw`<MP\s(?:[^<>]{0,200}\s)?U=${QUOTE}[\dA-Fa-f]{32}`)],
  ['hprim', pattern(String.raw`<${XML_PREFIX}evenements\w{1,30}\s[^<>]{0,300}hprim\.org/hprimXML`)],
];

const TEXT_SIGNATURES: typeof MARKUP_SIGNATURES = [
  // A message header declares its own separators.
  ['hl7-v2', pattern(String.raw`MSH([^\w\s])[^\w\s]{2,6}(?:amp;|u0026)?#?\1(?:.{0,80}?\1)`)],
  ['hl7-v2', pattern(String.raw`PID\|\d{0,4}\|(?:[^|\n]{0,200}\|){3}[^|\n^]{1,60}\^`)],
  ['hl7-v2', pattern(String.raw`OBX\|\d{0,4}\|[A-Z]{2,3}\|[^|\n]{1,200}\|`)],
  [
    'fhir',
    pattern(
      `resourceType${COLON}${QUOTE}(?:${FHIR_RESOURCES})${QUOTE}`,
      String.raw`reference${COLON}${QUOTE}Patient\\?/\w`,
      String.raw`(?:subject|patient)${COLON}\{\s{0,40}${QUOTE}reference${COLON}${QUOTE}urn:uuid:`,
    ),
  ],
  // A line of LDT, GDT or BDT is its length, a field number and a value. Field 8000 starts a record; 3101 is the surname.
  [
    'xdt',
    pattern(
      String.raw`8000(?<=(?<!\w)0(?:1[1-4]|00)8000)\w{4}${NEXT_LINE}0\d\d(?:8100|800[24]|813\d|83\d\d|9[12]\d\d|3[01]\d\d|0[012]\d\d)`,
      String.raw`3101(?<=(?<!\w)0\d\d3101)[^\d\s].{0,60}${NEXT_LINE}0\d\d310[23]`,
    ),
  ],
  // The patient's name, as the DICOM reader and the usual dump programs write it, and in DICOM's JSON.
  [
    'dicom',
    pattern(
      String.raw`\(0010, ?0010\) (?:PN\b|Patient's Name {1,40}PN:)`,
      String.raw`00100010${COLON}\{\s{0,40}${QUOTE}(?:vr|Value)`,
    ),
  ],
  ['edifact', pattern(String.raw`UNH\+[^+\n]{1,35}\+MED[A-Z]{3}[:'+]`)],
  // HPRIM Santé and ASTM E1394, on which it is based, and the results section of HPRIM Médecins.
  ['hprim', pattern(String.raw`\nH\|[\^~\\&]{3,4}\|`, String.raw`\n\*{4}LAB\*{4}\n`)],
];

/** Every signature has one of these. Looking for them first saves ordinary text a pass per signature. */
const MAY_HAVE_MARKUP = /<[\w.:-]{2,70}[\s>]/;
const MAY_HAVE_TEXT =
  /MSH\W|PID\||OBX\||resourceType|reference\W{1,14}:|8000|3101|0010|UNH\+|\nH\|\W|\*LAB\*/;

/** Start tags that identify `xml` as a health record. A reader that drops the markup passes them on. */
export const findHealthRecordTags = (xml: string): string[] =>
  MARKUP_SIGNATURES.flatMap(([, signature]) => {
    signature.lastIndex = 0;
    return signature.exec(xml)?.[0] ?? [];
  });

export function createHealthRecordSearch(onFound: (format: string) => void): Search {
  return ({ text, from }) => {
    const candidates = [
      ...(MAY_HAVE_TEXT.test(text) ? TEXT_SIGNATURES : []),
      ...(text.includes('<') && MAY_HAVE_MARKUP.test(text) ? MARKUP_SIGNATURES : []),
    ];
    for (const [format, signature] of candidates) {
      signature.lastIndex = from - 1; // A signature may begin with the line feed before it.
      if (signature.test(text)) onFound(format);
    }
  };
}
