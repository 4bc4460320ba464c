/**
 * The indicators of health data: medical terms near a reference to a person. The vaguer that reference, the more medical terms
 * are required.
 */
import type { Indicators } from './indicators.ts';
import { CLINICAL_WORDS } from './vocabulary/clinical-words.ts';
import { MEDICAL_CONDITIONS } from './vocabulary/medical-conditions.ts';
import { ENCLOSURE_WORDS, MEDICAL_DOCUMENTS } from './vocabulary/medical-documents.ts';
import { MEDICAL_TREATMENTS } from './vocabulary/medical-treatments.ts';
import { CARE_EVENTS, PERSONAL_CARE } from './vocabulary/patient-care.ts';
import {
  IDENTIFIER_VALUES,
  OWN_STATEMENTS,
  PATIENT_IDENTIFIERS,
  PATIENT_PHRASES,
  PERSON_IDENTIFIERS,
  PERSON_STATEMENTS,
  PERSON_TITLES,
  PERSON_WORDS,
  REPORT_PHRASES,
} from './vocabulary/person-signs.ts';

const MEDICAL = ['list:template-medical-conditions', 'list:template-medical-treatments'];
const CLINICAL = [...MEDICAL, 'list:template-clinical-words'];
const IDENTIFIERS = ['list:template-patient-identifiers', 'list:template-person-identifiers'];
const STATEMENTS = ['list:template-patient-phrases', 'list:template-person-statements'];
const MENTIONS = ['list:template-person-words', 'list:template-report-phrases'];
const ANY_MENTION = [...MENTIONS, 'list:template-person-titles'];

export const HEALTH_INDICATORS: Indicators = {
  name: 'Health data',
  lists: {
    'template-medical-conditions': MEDICAL_CONDITIONS,
    'template-medical-treatments': MEDICAL_TREATMENTS,
    'template-medical-documents': MEDICAL_DOCUMENTS,
    'template-clinical-words': CLINICAL_WORDS,
    'template-personal-care': PERSONAL_CARE,
    'template-care-events': CARE_EVENTS,
    'template-patient-identifiers': PATIENT_IDENTIFIERS,
    'template-patient-phrases': PATIENT_PHRASES,
    'template-report-phrases': REPORT_PHRASES,
    'template-person-identifiers': PERSON_IDENTIFIERS,
    'template-identifier-values': IDENTIFIER_VALUES,
    'template-person-statements': PERSON_STATEMENTS,
    'template-own-statements': OWN_STATEMENTS,
    'template-person-titles': PERSON_TITLES,
    'template-person-words': PERSON_WORDS,
    'template-enclosure-words': ENCLOSURE_WORDS,
  },
  alternatives: [
    // A record, a number, or "your biopsy".
    [
      {
        words: ['list:template-personal-care'],
        detectors: ['health-record', 'us-ssn', 'uk-nhs', 'de-kvnr', 'nl-bsn', 'ch-ahv'],
      },
    ],
    // "DOB 01/02/1950" in the subject, and "biopsy" in the text.
    [
      { words: IDENTIFIERS, near: ['list:template-identifier-values'], within: 120 },
      {
        words: [...CLINICAL, 'list:template-medical-documents', 'list:template-patient-phrases'],
        detectors: ['icd-10'],
      },
    ],
    // An invoice to "Herr Vogel" with "Diagnose: F32.1", or "Mr Bell" and "had a fall".
    [
      { words: ['list:template-care-events'], detectors: ['icd-10'] },
      {
        words: ['list:template-person-titles', 'list:template-person-words', 'list:template-patient-phrases'],
      },
    ],
    // "The discharge letter is attached."
    [
      {
        words: ['list:template-medical-documents'],
        near: [...STATEMENTS, 'list:template-enclosure-words'],
        within: 60,
      },
    ],
    // "Mrs Lee has asthma."
    [{ words: MEDICAL, near: STATEMENTS, within: 50 }],
    // "I have asthma."
    [{ words: ['list:template-medical-conditions'], near: ['list:template-own-statements'], within: 20 }],
    // "The patient has a swollen knee."
    [{ words: CLINICAL, near: ['list:template-patient-phrases'], atLeast: 2 }],
    // "My son has a cough, a rash and a fever."
    [
      {
        words: CLINICAL,
        near: ['list:template-person-statements', 'list:template-own-statements'],
        within: 60,
        atLeast: 3,
      },
    ],
    // Notes and findings that say no more than "she" or "no evidence of".
    [
      { words: MENTIONS, near: CLINICAL, within: 60, atLeast: 2 },
      { words: MEDICAL, near: ANY_MENTION, within: 150 },
      { words: CLINICAL, near: ANY_MENTION, within: 150, atLeast: 4 },
    ],
  ],
};
