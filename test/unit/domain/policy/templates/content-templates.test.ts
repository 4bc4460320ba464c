/** The ready-made content rules: what they match, and where they are added. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Rule } from '#domain/policy/rules/rule.ts';
import { parseRuleSet, type RuleSet } from '#domain/policy/rules/rule-set.ts';
import { withContentTemplate } from '#domain/policy/templates/content-templates.ts';
import { DEFAULT_RULE_SET } from '#domain/policy/templates/default-rule-set.ts';
import { ruleSetTemplate } from '#domain/policy/templates/rule-set-templates.ts';
import {
  CONTENT_TEMPLATES,
  type ContentTemplate,
  RULE_SET_TEMPLATES,
} from '#domain/policy/templates/template-names.ts';
import { loadTemplateMatcher } from '#test/support/template-matcher.ts';

const EMPTY: RuleSet = { version: 1, commands: {}, rules: [] };

const SENSITIVE: Readonly<Record<ContentTemplate, readonly string[]>> = {
  health: [
    'Please find the discharge letter for Mr Lee attached.',
    'Anbei der vorläufige Entlassungsbrief von Frau Vogel.',
    'Anamnese: Z. n. Myokardinfarkt, arterielle Hypertonie.',
    'Betreft mw. De Wit, BSN 111222333',
    'Name,PatientNHSNumber,Age\nLee,4010232137,44',
    'Name,PatientSSN,Age\nLee,536904399,44',
    'PID|1||4010232137^^^NHS^NH||Lee^Ann',
    'Voici le compte-rendu d’hospitalisation de M. Roux.',
    'Re: Mrs X, DOB 01/02/1950, MRN 1234567\nBreast cancer, and a stroke last year.',
    'Frau X, geb. 01.02.1950: Der HIV-Test ist positiv.',
    'Vogel, Anna (*01.02.1950), Chemotherapie ab Montag',
    'Mevrouw De Wit heeft longkanker.',
    'Madame Roux, née le 3 mars 1950, souffre d’un diabète.',
    'Rechnung für Herrn Vogel\nDiagnose: F32.1\nZiffer 861, 92,50 €',
    'Name,DOB,MRN,Diagnosis\nAnn Lee,1950-02-01,1234567,COPD',
    'Nachname;Diagnose\nVogel;Asthma',
    'Name: Anna Vogel\ngeb.am: 01/02/1950\nEndosonographie',
    'Mr Lee has asthma.',
    'I have epilepsy, and cannot drive.',
    'My son has had a cough, a rash and a fever since Monday.',
    'Your appointment for chemotherapy is on Monday.',
    'The patient has a swollen knee.',
    'Your colonoscopy is booked for 14 March.',
    "John Carver's biopsy came back malignant.",
    'Mrs Patel in bed 4 spiked a temp overnight.',
    'Invoice 20417\nPatient: Alan Brooks\nArthroscopy, left knee',
    '08:30 WILSON, Peter 03/07/1961 hernia repair',
    'MRN: 0123456\nBiopsy',
    'Fallnr. 2026/123456, Biopsie',
    'Ihre Leberwerte sind erhöht.',
    'Die Chemotherapie von Frau Ott beginnt am Montag.',
    'Fr. Becker geht morgen in die Reha.',
    'Mijn moeder ligt met een longontsteking bij u.',
    'Mme Vidal est décédée cette nuit.',
    'FINDINGS: No evidence of pneumonia or pleural effusion. The lungs and the aorta are unremarkable.',
    'Discharge letter. Diagnosis: diabetes mellitus and hypertension.',
    'Diagnosen:\n1. Vorhofflimmern',
    'Jan de Vries. Medicatie: metoprolol',
    'Marie Roux. Diagnostic : cancer du sein',
    'Karl Vogel, Ramipril 5 mg 1-0-0',
    'Ann Lee, HIV test positive',
    'Diagnosis:asthma',
    'Jan de Vries, metoprolol 1dd 50 mg',
  ],
  finance: [
    'Your payslip for March',
    'Anbei der Einkommensteuerbescheid 2025',
    'Kaart 4111 1111 1111 1111',
    'Voici la fiche de paie',
  ],
  legal: [
    'Draft witness statement',
    'Der Kläger und die Beklagte, Aktenzeichen 4 O 12/26',
    'Concept dagvaarding',
  ],
};

const ORDINARY = [
  'Lunch on Friday? Dr Ann Lee, Diagnostic Imaging and MRI, tel. 020 7946 0958',
  'This email is privileged and confidential, and intended for the addressee only. It is not legal advice.',
  'Klinikum GmbH, Amtsgericht Bonn HRB 1234, IBAN DE89 3704 0044 0532 0130 00, NL91 ABNA 0417 1643 00, BE68 5390 0754 7034',
  'Tumorzentrum, Klinik für Diabetologie und Allergologie, Institut für Diagnostische Radiologie',
  'Diabetes and Allergy Service, Diagnostic Centre, Tumour Board Office',
  'Join Zoom Meeting\nMeeting ID: 401 023 2137',
  'ORGANIZER:mailto:ann.lee@nhs.net\nX-MICROSOFT-CDO-OWNERAPPTID:4010232137',
  'Leeds NHS Trust\nT +44 (0)401 023 2137\nM +44 4010232137',
  'Uw bestelling 111222333 is verzonden. De factuur vindt u in de bijlage.',
  'Flu season: know the symptoms. If you are pregnant or have high blood pressure, get vaccinated.',
  'Grippeimpfung: Schwangere und Menschen mit Asthma oder Diabetes sollten sich impfen lassen.',
  'I am away until Monday. Please send referral letters to the secretariat.',
  'Sehr geehrte Frau Vogel, wir laden Sie zum Projekt eArztbrief ein.',
  'I have ordered the catheters. Mr John Lee, Consultant Surgeon, Breast Cancer Unit',
  'Termin am 12.03.2027, Geb. 3, Klinik für Strahlentherapie, 53127 Bonn',
  'Benefizlauf "Diagnose: Krebs" am 4. Mai',
  'If you test positive for influenza, do not come to work.',
  'First impression: the new MRI suite looks great',
  'Chemotherapy Unit\nMedication: 01632 960555',
  'Diagnose: Der Switch im Serverraum ist defekt.',
  'Please quote your date of birth when you call. Cancer Services, Chemotherapy Day Unit',
  'Sie hat das Modem bestellt, und die Prämie folgt.',
  'Strahlentherapie, Hotline für Patient:innen',
  'Mr James Okafor, Trauma Surgeon\nHip and Knee Replacement, Fracture Clinic\nSecretary: Mrs Potts',
  'Sam Hill (he/him/his)\nChemotherapy Day Unit, Lung, Breast and Bowel Cancer\nSent from my iPhone',
  'Priya Nair (she/her), Diabetes Nurse\nInsulin helpline: 01632 960555\nPlease quote your date of birth.',
  'Endoscopy Office\nTo change your appointment, call us. For your results, contact your GP.',
  "Cancer Centre\nThis message may contain details of the patient's diagnosis and treatment.",
  'Sekretariat von Herrn Prof. Meier\nKlinik für Strahlentherapie',
  'Polikliniek Dialyse\nKunt u niet naar uw afspraak komen? Bel 020-5669111 en noem uw geboortedatum.',
  'Chimiothérapie\nPour annuler votre rendez-vous : 01.99.00.12.34, avec votre date de naissance.',
];

describe('the ready-made content rules', () => {
  for (const template of CONTENT_TEMPLATES) {
    it(`recognise ${template} mail, but not signatures and disclaimers`, async () => {
      const matches = await loadTemplateMatcher(template);
      for (const text of SENSITIVE[template]) assert.equal(matches(text), true, text);
      for (const text of ORDINARY) assert.equal(matches(text), false, text);
    });
  }

  it('can all be added to every starter rule set, in monitor mode and without warnings', () => {
    const starters = RULE_SET_TEMPLATES.map((name) => ruleSetTemplate(name, ['ceo@example.org']));
    for (const starter of [DEFAULT_RULE_SET, ...starters]) {
      const ruleSet = CONTENT_TEMPLATES.reduce(
        (current, template) => withContentTemplate(current, template)!,
        starter,
      );
      assert.deepEqual(parseRuleSet(ruleSet), { ruleSet, warnings: [] });
      assert.deepEqual(
        ruleSet.rules.filter(({ monitor }) => !monitor),
        starter.rules,
      );
    }
  });

  it('go below the stricter rules, and above the first that sends mail unencrypted', () => {
    const names = ruleSetTemplate('health').rules.map(({ name }) => name);
    assert.deepEqual(names.slice(3, 6), [
      'Protected conversation',
      'Health data',
      'Outgoing, encrypted where possible',
    ]);
  });

  it('hide the subject, which may be what they matched', () => {
    const { actions } = withContentTemplate(EMPTY, 'health')!.rules[0]!.passes[0]!;
    assert.equal(actions.find((action) => action.do === 'encrypt')?.headers, 'hidden');
  });

  it('scan for viruses if the rules below them do', () => {
    const scan = { do: 'scan', infected: 'hold', unscannable: 'hold' } as const;
    const rules: Rule[] = [
      { name: 'All', when: { always: true }, passes: [{ actions: [scan, { do: 'nothing' }] }] },
    ];
    assert.deepEqual(
      withContentTemplate({ ...EMPTY, rules }, 'legal')?.rules[0]?.passes[0]?.actions[0],
      scan,
    );
  });

  it('keep a list that an operator edited, and are not added twice', () => {
    const withLegalRule = withContentTemplate(
      { ...EMPTY, lists: { 'template-court-terms': ['tort'] } },
      'legal',
    )!;
    assert.deepEqual(withLegalRule.lists?.['template-court-terms'], ['tort']);
    assert.equal(withContentTemplate(withLegalRule, 'legal'), null);
  });
});
