/** Signs that a text is about a particular person, in English, German, Dutch and French, from the strongest to the weakest. */
import { splitTerms } from './split-terms.ts';

/** Without a date, "Geb." is a building, and "ne le" is any French sentence. */
const LABELLED_BIRTH_DATE = String.raw`(\bgeb(oren)?[.: ]{0,3}|\bnée?(\(e\))? le |[a-z],? \(?\* ?)\d\d?([./-]\d\d?[./-]|\.? [a-zäéû]{3,9}\.? )\d\d`;
/** A row of a ward list, such as "Wilson, Peter 03/07/1961". Prepositions are too short to be taken for the name. */
const NAME_AND_BIRTH_DATE = String.raw`([a-z]{4}|, [a-z]\.)[,;]?[ \t,;]\(?\d\d[./-]\d\d[./-]19[2-8]\d`;

/** Labels of the data that identify a person. */
export const PERSON_IDENTIFIERS = [
  ...splitTerms(
    `DOB, D O B, date of birth, birth date, birthdate`,
    `geburtsdatum, gebdatum, gebdat, geb datum, geb dat, *name geb, geb am, geboren am`,
    `geboortedatum, geboren op, gebdatum`,
    `date de naissance, DDN`,
  ),
  `/${LABELLED_BIRTH_DATE}|${NAME_AND_BIRTH_DATE}/`,
];

/** Labels of the numbers and names in a patient's record. */
export const PATIENT_IDENTIFIERS = splitTerms(
  `MRN, medical record number, hospital number, hospital no, hosp no, patient ID, patientid, patient number,
  patient no, patient name, patientname, patient's name, name of patient, NHS number, NHS no, CHI number,
  patient ref, patient reference, hospital ID, chart number`,
  `patientennummer, patientennr, patienten ID, patienten nr, pat ID, pat nr, patientenname, fallnummer, fallnr,
  fall nr, aufnahmenummer, versichertennummer, versichertennr, PIZ, fall ID, aufnahme nr, patientenid`,
  `patiëntnummer, patiëntnr, naam patiënt, zorgnummer`,
  `IPP, numéro de patient, nom du patient, numéro de séjour, numéro de sécurité sociale`,
);

const DATES = [
  String.raw`\d\d?[-/]\d\d?[-/]\d\d`,
  // Not 01.99.00.12.34.
  String.raw`(^|[^\d.]|[a-z]\.)\d\d?\.\d\d?\.\d\d([^.]|\.\D|$)`,
  String.raw`\d\.? ?[a-zäéû]{3,9}\.? ?(19|20)\d\d|\b[a-z]{3,9}\.? \d\d?, (19|20)\d\d|\d\d-[a-z]{3}-\d\d`,
];
/** Not 01632 960555, 020-5669111 or 07700900123. */
const LONG_NUMBER = String.raw`(^|[^\d)+][^\d+]|\d[\t\n,;])(([1-9]\d|00)\d{4}|0\d{5,8}\b|[1-9]\d{0,3}[-/]\d{6})`;

/** What follows an identifier's label if it is filled in: a date or a long number, but not a signature's phone number. */
export const IDENTIFIER_VALUES = [`/${[...DATES, LONG_NUMBER].join('|')}/`];

/** The ways in which notes and letters speak of one patient. Leaflets and newsletters speak of "patients". */
export const PATIENT_PHRASES = splitTerms(
  `this patient, your patient, my patient, patient is, patient was, patient has, patient had, patient reports,
  patient states, pt is, pt was, pt has, pt reports, year old man, year old woman, year old male,
  year old female, year old gentleman, year old lady, year old boy, year old girl, year old patient, yo male,
  yo female, was diagnosed, is diagnosed with, tested positive, tests positive, suffers from, is suffering from,
  being treated for, was treated for, was admitted, been admitted, was discharged, was prescribed,
  been prescribed, was started on, underwent, presents with, presented with, presents today, presenting with,
  complains of, complained of, complaining of, denies any, he denies, she denies, chief complaint,
  presenting complaint, present illness, surgical history, past history, has a history of, with a history of,
  status post, PMH, PMHx, review of systems, on examination, current medications, discharge diagnos*,
  final diagnos*, NKDA, no known drug allergies, this pt, patient denies, patient presents, patient will,
  middle aged male, middle aged female, middle aged man, middle aged woman, has been diagnosed,
  had been diagnosed, I have been diagnosed, I've been diagnosed, recently diagnosed, newly diagnosed with,
  he reports, she reports, he states, she states, he presents, she presents, reason for exam, reason for visit,
  reason for referral, reason for admission, reason for consultation, hospital course, social history,
  clinical history, clinical indication*, no history of, your scan result*, your blood result*,
  your recent blood, my diagnosis, thank you for referring, thank you for seeing, seen in clinic,
  *operative diagnos*, hx of, y o man, y o woman, y o male, y o female, past medical history,
  medical history of, medical history is, medical history significant, on physical exam*,
  physical examination revealed, physical examination showed, physical examination was, name diagnosis,
  name medication, patient diagnosis, patient reported, patient stated, patient says, patient comes,
  patient admitted, patient discharged, the patient also, patient did, patient does, patient tolerated,
  patient underwent, patient received, patient feels, patient complains, patient continues, patient returns,
  patient returned, patient developed, patient came, patient needs, patient notes, patient describes,
  patient lives, patient takes, patient appears, patient agreed, patient understands, patient understood,
  patient to, patient then, patient now, patient currently, patient's mother, patient's father,
  patient's family, with the patient, advised the patient, our patient Mr, our patient Mrs, our patient Ms,
  patient denied, patient seen, patient started, he reported, she reported`,
  `der patient, dem patienten, des patienten, ihr patient, ihren patienten, unseren patienten,
  gemeinsamen patienten, jähriger patient, jährige patient, jährigen patienten, jähriger mann, jährige frau,
  jähriger junge, jähriges mädchen, leidet an, leidet unter, litt an, diagnostiziert, positiv getestet,
  klagt über, klagte über, stellte sich, stellt sich mit, stationäre aufnahme, stationär aufgenommen,
  stationären aufenthalt, stationärer behandlung, stationären behandlung, *anamnese, anamnestisch*, z n,
  zustand nach, st p, verdacht auf, aufnahmebefund, untersuchungsbefund, lokalbefund, hauptdiagnose*,
  nebendiagnose*, aufnahmediagnose*, entlassungsdiagnose*, verdachtsdiagnose*, entlassmedikation,
  entlassungsmedikation, allgemeinzustand*, körperliche untersuchung, körperlichen untersuchung, die patientin,
  der patientin, ihre patientin, unsere patientin, gemeinsame patientin, jährige patientin, jährigen patientin,
  beim patienten, patient ist, patient hat, patient wurde, patient berichtet, patient klagt, patientin ist,
  patientin hat, patientin wurde, patientin berichtet, patientin klagt, patientin mit, patient mit, der pat,
  die pat, des pat, dem pat, pat ist, pat hat, pat wurde, pat berichtet, pat klagt, pat mit, pat kommt,
  bei aufnahme, bei entlassung, ihr befund, ihre befunde, ihre diagnose, bei ihnen wurde, ist erkrankt,
  vorstellungsgrund, aufnahmegrund, dauerdiagnose*, dauermedikation, vormedikation, rechtfertigende indikation,
  klinische angaben, *name diagnose*, patient diagnose*, klinischer befund`,
  `patiënte, de patiënt, uw patiënt, onze patiënt, deze patiënt, jarige man, jarige vrouw, jarige patiënt,
  lijdt aan, is bekend met, gediagnosticeerd, positief getest, werd opgenomen, is opgenomen met,
  voorgeschiedenis, lichamelijk onderzoek, reden van verwijzing, reden van opname, reden van komst,
  *naam diagnose`,
  `le patient, ce patient, du patient, votre patient, notre patient, patient âgé, patient de, homme âgé de,
  femme âgée de, souffre de, souffre d, est atteint, est atteinte, diagnostiqué, diagnostiquée, hospitalisé,
  hospitalisée, admis pour, admise pour, consulte pour, consulté pour, suivi pour, suivie pour, se plaint de,
  examen clinique, examen physique, histoire de la maladie, motif de consultation, motif d'hospitalisation,
  sans antécédent*, ayant comme antécédent*, aux antécédents, *nom diagnostic`,
);

const TITLE = String.raw`\b((mrs?|ms|miss|herr|frau|meneer|mevrouw|dhr|mevr|mw|monsieur|madame|mme)\.?|[hf]r\.|m\.)`;
const VERB_OR_BED =
  'has|had|is|was|needs|in bed|in bay|hat|hatte|ist|wurde|bekommt|braucht|liegt|aus zimmer|heeft|krijgt|ligt|op kamer|a|est|chambre';
const TITLE_AND_VERB = String.raw`${TITLE} [^\s,]+( [^\s,]+)? (${VERB_OR_BED})\b`;
/** Not "Patient:innen". */
const PATIENT_LABEL = String.raw`\b(pati[eë]nt(e|in)?|pte?) ?:\s|\bpat\. `;
const OPENING_QUOTES = '"\u201e\u201c«';
/** The fields of a record, which is about one patient even if it gives only a name, or none. Not a title in quotes, nor before a phone number. */
const RECORD_FIELD = String.raw`((^|[^${OPENING_QUOTES}])diagnos([ei]s|en?)|diagnostic|\b(dx|meds)|medi[ck]ati(ons?|e)|\bbefund|\bindi[ck]ati(on|e)|antécédents) ?:\s*([^\s\d+(_.]|\d[.)])|^impression:\s*[a-z]`;
/** Not "Sekretariat von Frau Prof. Ott" or "Secrétariat de M. le Pr Roux". */
const OWNER_BY_NAME = String.raw`\b(von (herrn|frau)|de m\.) ([^\s.]{5}|[^\s.]{3,4}[\s,])`;

/** A statement about someone, such as "she has" or "for Mr Lee". It counts only next to a medical term. */
export const PERSON_STATEMENTS = [
  ...splitTerms(
    `he has, she has, he had, she had, he is on, she is on, he takes, she takes, she is, for Mr, for Mrs,
  for Ms, for Miss, of Mr, of Mrs, of Ms, re Mr, re Mrs, re Ms, re Miss, I am on, I'm on, I take, I am taking,
  I'm taking, I suffer, he is, he was, she was, my son, my daughter, my wife, my husband, my mother, my father,
  my child, my doctor, my GP, I am having, I am suffering, has cancer, has HIV, is HIV positive,
  test is positive, test was positive, came back positive, your referral, your operation, your MRI, your scan,
  your diagnosis, you were diagnosed, you were seen, you were admitted, your appointment for,
  your appointment is, your appointment with, your appointment has, your appointment at, your appointment on,
  your results show*, your results are, your results were, your test results show*, your test results are,
  your test results were, my mum, my mom, my dad, mum's, mom's, dad's, my baby, came back, started on,
  signed off with, signed me off, off sick, off work with, did not attend, was seen today, to come in for, hx,
  pt with, pt on, pt needs, HIV test positive, mg once daily, mg twice daily, mg at night, mg OD, mg BD, mg BID,
  mg TDS, mg TID, mg nocte, mg mane, mg PRN`,
    `er hat, sie hat, er hatte, sie hatte, sie ist, für Herrn, für Frau, bei Herrn, bei Frau, ich leide,
  leide ich, ich nehme, nehme ich, mein sohn, meine tochter, mein mann, meine frau, meine mutter, mein vater,
  mein arzt, mein hausarzt, hat krebs, ist HIV positiv, test ist positiv, test war positiv, ihr termin,
  ihre operation, ihr rezept, ihr MRT, bei ihnen besteht, bei ihnen liegt, meines sohnes, meiner tochter,
  meines mannes, meiner frau, meiner mutter, meines vaters, mein kind, bin krank, heute krank, krankgeschrieben,
  liegt mit, liegt seit, kommt mit, ihren versicherten, ihre versicherte, HIV test positiv, mg 1 0 0, mg 0 0 1,
  mg 1 0 1, mg 1 1 1`,
    `hij heeft, zij heeft, ze heeft, zij is, van dhr, van mevr, van mw, van mevrouw, van meneer, van de heer,
  betreft dhr, betreft mevr, betreft mw, betreft mevrouw, mijn huisarts, heeft kanker, test is positief,
  uw uitslag, uw operatie, bij u is, uw afspraak voor, uw afspraak op, uw afspraak is, uw afspraak bij,
  mijn zoon, mijn dochter, mijn man, mijn vrouw, mijn moeder, mijn vader, mijn kind, voor dhr, voor mevr,
  voor mw, voor mevrouw, voor meneer, voor de heer, bij dhr, bij mevr, bij mw, bij mevrouw, bij meneer,
  ben ziek, vandaag ziek, meld me ziek, opgenomen na, opgenomen met, gestart met, verdenking, jaar met,
  HIV test positief, 1 dd, 2 dd, 3 dd`,
    `de Mme, de monsieur, de madame, pour M, pour Mme, je souffre, mon médecin, a un cancer, test est positif,
  vos résultats, votre opération, votre rendez vous pour, votre rendez vous du, votre rendez vous est, ma fille,
  mon mari, ma femme, ma mère, mon père, mon enfant, chez M, chez Mme, suis malade, en arrêt maladie, mis sous,
  mise sous, a été admis, a été admise, est revenu positif, ans pour, ans suspicion, mon fils, test VIH positif`,
  ),
  // One pattern, since each takes a pass over the text.
  `/${[TITLE_AND_VERB, PATIENT_LABEL, RECORD_FIELD, OWNER_BY_NAME].join('|')}/`,
];

/** People write these about anything, so they need a condition directly beside them, or several clinical words. */
export const OWN_STATEMENTS = splitTerms(
  `I have, I've got, I had, I am, I'm`,
  `ich habe, habe ich, ich hatte, hatte ich, ich bin, bin ich, bei mir`,
  `ik heb, heb ik, ik ben`,
  `j'ai, je suis`,
);

/** The wording of findings, which are about one patient even if they name nobody. */
export const REPORT_PHRASES = splitTerms(
  `findings, impression, no evidence of, without evidence of, no signs of, within normal limits, is normal,
  are normal, was normal, were normal, normal appearing, unremarkable, no acute, no significant, negative for,
  history of, is noted, are noted, was noted, is seen, are seen, was performed, were obtained, was inserted,
  was placed, consistent with, denies, left sided, right sided, bilaterally, o e, hx, physical examination,
  physical exam, HPI, vital signs, y o, of the right, of the left, in the right, in the left, medical history,
  interpretation, indication, cm, revealed, demonstrated, demonstrates, mildly, moderately, normal left,
  normal right, normal size, was prepped, was visualized, was visualised, was obtained, was removed`,
  `befund, beurteilung, diagnosen, kein nachweis, kein anhalt, kein hinweis, ohne nachweis, ohne anhalt,
  unauffällig*, regelrecht*, o B, V a, zeigt sich, zeigte sich, zeigten sich, fand sich, findet sich, bds,
  beidseits, rechts, prozedere, procedere, linksseitig*, rechtsseitig*, der linken, der rechten, des linken,
  des rechten, im linken, im rechten, 1 0 0, 0 0 1, 1 0 1, 1 1 1, vorerkrankungen, fragestellung, ergab,
  ergaben, erfolgte, geringgradig*, mäßiggradig*, hochgradig*, nachweisbar, abgrenzbar, normal groß*, reizlos*,
  durchgeführt am, therapieempfehlung`,
  `conclusie, beleid, geen aanwijzingen, geen afwijkingen, beiderzijds`,
  `a révélé, a montré, a objectivé, retrouvait, montrait, sans particularité, gauche, droite,
  antécédents médicaux`,
);

/** Titles and pronouns. Signatures have these, so they never count towards the two mentions of a person. */
export const PERSON_TITLES = splitTerms(
  `Mr, Mrs, Ms, she, her, him, he, his`,
  `Herr, Herrn, Frau, Hrn, Hr, Fr`,
  `meneer, mevrouw, dhr, mevr, mw, de heer, zij, haar, hij`,
  `monsieur, madame, Mme`,
);

/** Any other mention of one person. */
export const PERSON_WORDS = splitTerms(
  `patient, pt, year old, years old, month old, my, I have, I've, I had, I am, I'm, you had, you were,
  you are having, you suffer, he is, he was, he has, he had, he will, he does, he did, he also, he can,
  he feels, he says, that he, and he, she is, she was, she has, she had, she will, she does, she did, she also,
  she can, she feels, she says, that she, and she, in her, of her, on her, to her, for her, with her, and her,
  to him, for him, with him, in his, of his, on his, to his, for his, with his, and his`,
  `er, ihm, jährig*, patientin, pat, ich habe, ich bin, mein, meine, meinem, meiner, sie hat, sie ist,
  sie wurde, mir, bin ich, habe ich, meinen, jahre alt`,
  `jarige, mijn, ik heb, hij is, hij heeft, hij kan, zij is, zij heeft, zij kan, van haar, in haar, aan haar,
  met haar`,
  `âgé de, âgée de, j'ai, le cas d`,
);
