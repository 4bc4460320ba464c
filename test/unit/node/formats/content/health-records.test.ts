/** Health records count by their format, their personal numbers by their place, and diagnosis codes by their context. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { gzipSync } from 'node:zlib';
import { conditionSchemaVersion } from '#domain/policy/conditions/condition.ts';
import { type ContentCounts, type Detector, NUMBER_DETECTORS } from '#domain/policy/content/content-query.ts';
import { loadContentMatcher } from '#node/formats/content/load-matcher.ts';
import { DICOM_FILES } from '#test/support/node/formats/documents/dicom.ts';
import { read } from '#test/support/node/formats/documents/read.ts';

async function countMatches(detectors: readonly Detector[], text: string): Promise<ContentCounts> {
  const scan = (await loadContentMatcher({ words: [], patterns: [], detectors })).scan();
  scan.write(text);
  return scan.counts();
}

/** As a file, in an archive, in base64, and pasted into a text. */
async function assertEverywhere(
  detectors: readonly Detector[],
  record: string,
  expected: ContentCounts,
): Promise<void> {
  const files = [
    record,
    gzipSync(record),
    `{"data":"${Buffer.from(record).toString('base64')}"}`,
    `Hello,\n\n${record}\n\nAnna`,
  ];
  for (const [index, file] of files.entries())
    assert.deepEqual(
      await countMatches(detectors, (await read(file)).text),
      expected,
      `form ${index} of ${record}`,
    );
}

const MSH = 'MSH|^~\\&|LAB|A|HIS|B|20260101||ORU^R01|1|P|2.5\r';
const FHIR = 'xmlns="http://hl7.org/fhir"';
const xml = (content: string): string => `<?xml version="1.0"?>\n${content}`;

describe('health-record', () => {
  const RECORDS: Record<string, string> = {
    'HL7 v2': MSH,
    'an HL7 batch in MLLP framing': `\vFHS|^~\\&|LAB\rBHS|^~\\&|LAB\r${MSH}\x1c\r`,
    'HL7 v2 with other separators': 'MSH^~|\\&^LAB^A^HIS^B^20260101^^ORU~R01^1^P^2.3\r',
    'HL7 v2 in JSON': JSON.stringify({ message: MSH }),
    'a PID segment alone': 'PID|1||12345^^^H^PI||Test^Anna||19500201|F',
    'HL7 v2 in XML': xml('<ORU_R01 xmlns="urn:hl7-org:v2xml"><MSH><MSH.1>|</MSH.1></MSH></ORU_R01>'),
    CDA: xml('<ClinicalDocument xmlns="urn:hl7-org:v3"><title>A</title></ClinicalDocument>'),
    'CDA with a prefix': xml(
      '<n1:ClinicalDocument\n  xmlns:n1="urn:hl7-org:v3"><n1:id/></n1:ClinicalDocument>',
    ),
    'an HL7 v3 message': xml('<Envelope><Body><PRPA_IN201301UV02 ITSVersion="XML_1.0"/></Body></Envelope>'),
    'FHIR in JSON': '{\n  "id": "1",\n  "resourceType" : "Observation"\n}',
    'FHIR in NDJSON': '{"resourceType":"Organization"}\n{"resourceType":"Patient"}\n',
    'a FHIR task for a patient': '{"resourceType":"Task","for":{"reference":"Patient\\/1"}}',
    'FHIR in XML': xml(`<Condition ${FHIR}><id value="1"/></Condition>`),
    'a FHIR bundle': xml(
      `<Bundle ${FHIR}><entry><resource>\n<!-- a -->\n<Patient>\n<id value="1"/></Patient></resource></entry></Bundle>`,
    ),
    'LDT 2': '01380008220\r\n014810000204\r\n',
    'LDT 3': '01380008220\r\n0188132Kopfdaten\r\n',
    GDT: '01380006310\r\n0168004000173\r\n',
    BDT: '01380000020\n014810000091\n',
    EDIFACT: "UNB+UNOA:1+1+2+260101:0900+1'UNH+1+MEDLAB:1'",
    'a medication plan':
      '<MP v="025" U="0123456789ABCDEF0123456789ABCDEF" l="de-DE"><P g="Anna" f="Test"/></MP>',
    HPRIM: 'H|^~\\&|a.HPR||LAB||ORU|||DOC||P|H2.1^C|20260101\r',
    'DICOM in JSON': '[{"00100010": {"vr": "PN", "Value": []}}]',
  };
  for (const [name, record] of Object.entries(RECORDS))
    it(`finds ${name}`, () => assertEverywhere(['health-record'], record, { 'health-record': 1 }));

  it('ignores definitions, and texts about the formats', async () => {
    for (const other of [
      'We send HL7 and FHIR. A message starts with MSH|^~\\& and a letter with <ClinicalDocument> as its root.',
      '{"resourceType":"StructureDefinition","type":"Patient","baseDefinition":"http://hl7.org/fhir/Patient"}',
      '{"properties":{"resourceType":{"const":"Patient"}}}',
      xml(`<ValueSet ${FHIR}><name value="Patient"/></ValueSet>`),
      xml('<xs:schema xmlns="urn:hl7-org:v3"><xs:element name="ClinicalDocument"/></xs:schema>'),
      xml('<Rule><Condition type="a"><Observation>1</Observation></Condition></Rule>'),
      "UNH+1+ORDERS:D:96A:UN'",
      '01380008220\n01380724512\n',
    ])
      await assertEverywhere(['health-record'], other, {});
  });

  it('finds a record wherever a long text is divided', async () => {
    for (let length = 32_400; length < 32_800; length += 7) {
      const text = `${'a '.repeat(length).slice(0, length)}\n${RECORDS['LDT 3']}${'b '.repeat(20_000)}`;
      assert.deepEqual(await countMatches(['health-record'], text), { 'health-record': 1 });
    }
  });
});

describe('a personal number in a record', () => {
  const NUMBERS: [Detector, value: string, oid: string, uri: string, authority: string][] = [
    [
      'nl-bsn',
      '111222333',
      '2.16.840.1.113883.2.4.6.3',
      'http://fhir.nl/fhir/NamingSystem/bsn',
      'NLMINBIZA^NNNLD',
    ],
    ['uk-nhs', '9434765919', '2.16.840.1.113883.2.1.4.1', 'https://fhir.nhs.uk/Id/nhs-number', 'NHS^NH'],
    ['uk-nhs', '0101501234', '2.16.840.1.113883.2.1.3.2.4.16.53', 'https://fhir.nhs.uk/Id/chi-number', 'CHI'],
    ['us-ssn', '536904399', '2.16.840.1.113883.4.1', 'http://hl7.org/fhir/sid/us-ssn', 'USSSA^SS'],
    ['de-kvnr', 'A123456780', '1.2.276.0.76.4.8', 'http://fhir.de/sid/gkv/kvid-10', 'GKV'],
    ['ch-ahv', '7569217076985', '2.16.756.5.32', 'urn:oid:2.16.756.5.32', 'AHV'],
  ];
  for (const [detector, value, oid, uri, authority] of NUMBERS)
    it(`is found by ${detector} under the OID ${oid}`, async () => {
      for (const record of [
        `${MSH}PID|1||77^^^H^PI~${value}^^^${authority}||Test^Anna`,
        `${MSH}PID|1||${value}^^^&${oid}&ISO||Test^Anna`,
        `${MSH}PID|1||77||Test^Anna${'|'.repeat(14)}${value}|`,
        xml(`<PID.3><CX.1>${value}</CX.1><CX.4><HD.2>${oid}</HD.2></CX.4></PID.3>`),
        xml(`<a><id root="1.2.3" extension="12345678"/><id root="${oid}" extension="${value}"/></a>`),
        xml(`<a><id extension="${value}" root="${oid}"/><id extension="12345678" root="1.2.3"/></a>`),
        xml(`<identifier><system value="${uri}"/><value value="${value}"/></identifier>`),
        JSON.stringify({ identifier: [{ system: uri, value }] }, null, 8),
        JSON.stringify({ identifier: [{ value, system: `urn:oid:${oid}` }] }),
        JSON.stringify({ identifier: [{ value, system: uri }] }),
      ])
        await assertEverywhere([detector], record, { [detector]: 1 });
    });

  it('is found in the insurance fields of LDT and GDT', async () => {
    const record = '01380008205\r\n0193119A123456780\r\n02231057569217076985\r\n0183105536904399\r\n';
    await assertEverywhere(NUMBER_DETECTORS, record, { 'de-kvnr': 1, 'ch-ahv': 1 });
  });

  it('needs its own system and a valid check digit', async () => {
    for (const record of [
      `${MSH}PID|1||111222333^^^H^PI~^^^NLMINBIZA^NNNLD`,
      `${MSH}PID|1||111222334^^^NLMINBIZA^NNNLD`,
      '<id root="2.16.840.1.113883.2.4.6.3.1" extension="111222333"/>',
      '<id root="2.16.840.1.113883.4.1" nullFlavor="UNK"/><id root="1.2.3" extension="536904399"/>',
    ])
      await assertEverywhere(NUMBER_DETECTORS, record, {});
  });
});

describe('DICOM', () => {
  for (const [name, file] of Object.entries(DICOM_FILES))
    it(`${name} is read, apart from its pixels`, async () => {
      for (const content of [file, xml(`<a>${file.toString('base64')}</a>`)]) {
        const { text, causes } = await read(content);
        assert.deepEqual(causes, ['no-text']);
        assert.deepEqual(await countMatches(['health-record', ...NUMBER_DETECTORS], text), {
          'health-record': 1,
          'nl-bsn': 1,
          'uk-nhs': 1,
        });
      }
    });
});

describe('icd-10', () => {
  it('finds codes in their context', async () => {
    const CASES: [text: string, codes: number][] = [
      ['Diagnose: F32.1', 1],
      ['ICD-10-CM Z05.1, Y92.009, Y93.01', 3],
      ['Dx: I10, E11.65 and S72.001A', 3],
      ['The diagnosis is I10.', 1],
      ['Diagnosis: essential hypertension I10', 1],
      ['ICD-10-GM F321, f41.1, M 54.5', 3],
      ['ICD10: C7A.010; T36.0X1A', 2],
      ['Diagnosen:\n- Hypertonie (I10)\n- Adipositas E66.0\n- J45.- V', 3],
      ['Behandlung wegen F32.1G, M54.5 LG und I10.90 G.', 3],
      ['Z. n. Appendektomie (Z90.4)', 1],
      ['F43.2 Anpassungsstörungen', 1],
      ['CIM-10 : C50.9', 1],
      ['ICD: F32.1, F32.1G, F321', 1],
      [`Name,Diagnosis,Room\n${'"Test, Anna",,B12\n'.repeat(3_000)}"Test, Ben",I10,B15\n`, 1],
      [`Diagnosis\tName\n${'\tAnna\n'.repeat(100)}E119\tBen\n`, 1],
      ['<code code="F32.1" codeSystemName="ICD-10-GM"/>', 1],
    ];
    for (const [text, codes] of CASES)
      assert.deepEqual(await countMatches(['icd-10'], text), { 'icd-10': codes }, text.slice(0, 80));
  });

  it('ignores other codes of the same form', async () => {
    for (const text of [
      'See A15.2 and B20.1.',
      'Wir treffen uns im Besprechungsraum (C02.14).',
      'We meet in the library (B01.12).',
      'The upgrade of Oracle (R12.2) and of the scanner (V10.2) is done.',
      '=SUM(B15:C20)+D12',
      'Netzteil S12.5 V, Modell K20.1 G',
      'Diagnose: F27.1',
      'Diagnosis: lack of vitamin B15',
      'Die Diagnose ergab Fehler E10.',
      'The diagnosis took a while. Take the A20 to Dover.',
      'Diagnose: P0300',
      'ICD: https://example.org/?id=F32.1',
    ])
      assert.deepEqual(await countMatches(['icd-10'], text), {}, text);
  });
});

it('needs rule set schema 8 for the health-record and icd-10 detectors, which older gateways lack', () => {
  const schemaVersionFor = (detector: Detector): number =>
    conditionSchemaVersion({ content: { detectors: [detector], unreadable: 'match' } });
  assert.equal(schemaVersionFor('nl-bsn'), 7);
  assert.equal(schemaVersionFor('icd-10'), 8);
  assert.equal(schemaVersionFor('health-record'), 8);
});
