/** The indicators of legal matters: a particular case or one person's legal affairs, but not the law in general. */
import type { Indicators } from './indicators.ts';
import {
  CASE_PARTIES,
  CLIENT_PHRASES,
  COURT_DOCUMENTS,
  COURT_TERMS,
  LEGAL_MATTERS,
  PLEADING_PHRASES,
} from './vocabulary/legal-terms.ts';
import { ENCLOSURE_WORDS } from './vocabulary/medical-documents.ts';
import { ADDRESSEE_WORDS, ENGLISH_TITLES, OWNER_WORDS, SALUTATIONS } from './vocabulary/owner-signs.ts';
import { PERSON_STATEMENTS } from './vocabulary/person-signs.ts';

const PARTICULAR = ['list:template-court-documents', 'list:template-legal-matters'];
const LEGAL = [...PARTICULAR, 'list:template-case-parties', 'list:template-court-terms'];
const OWNERS = ['list:template-owner-words', 'list:template-person-statements'];

export const LEGAL_INDICATORS: Indicators = {
  name: 'Legal matters',
  lists: {
    'template-court-documents': COURT_DOCUMENTS,
    'template-court-terms': COURT_TERMS,
    'template-case-parties': CASE_PARTIES,
    'template-pleading-phrases': PLEADING_PHRASES,
    'template-client-phrases': CLIENT_PHRASES,
    'template-legal-matters': LEGAL_MATTERS,
    'template-salutations': SALUTATIONS,
    'template-addressee-words': ADDRESSEE_WORDS,
    'template-owner-words': OWNER_WORDS,
    'template-person-statements': PERSON_STATEMENTS,
    'template-enclosure-words': ENCLOSURE_WORDS,
  },
  alternatives: [
    // "The witness statement is attached."
    [
      {
        words: ['list:template-court-documents'],
        near: ['list:template-enclosure-words', 'draft', 'entwurf', 'concept', 'projet'],
        within: 50,
      },
    ],
    // "His criminal record", or "the indictment of Mr Lee".
    [{ words: PARTICULAR, near: OWNERS, within: 40 }],
    // "Mr Lee's divorce".
    [
      { words: LEGAL, near: ENGLISH_TITLES, within: 35 },
      { words: LEGAL, near: ["'s"], within: 20 },
    ],
    // "Dear Mr Lee", and "your court date".
    [
      { words: ['list:template-salutations'] },
      { words: PARTICULAR, near: ['list:template-addressee-words'], within: 30 },
    ],
    // "Our client will appeal."
    [{ words: LEGAL, near: ['list:template-client-phrases'], within: 120 }],
    // The heading of a case: "Claim no. 123", "claimant" and "defendant".
    [
      {
        words: ['list:template-case-parties'],
        near: ['list:template-pleading-phrases'],
        within: 150,
        atLeast: 2,
      },
    ],
    // The text of a pleading or a judgment.
    [
      { words: ['list:template-pleading-phrases'], atLeast: 2 },
      { words: LEGAL, atLeast: 2 },
    ],
  ],
};
