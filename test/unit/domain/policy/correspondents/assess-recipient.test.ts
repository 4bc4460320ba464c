import assert from 'node:assert/strict';
import { it } from 'node:test';
import { domainToASCII } from 'node:url';
import { assessRecipient } from '#domain/policy/correspondents/assess-recipient.ts';
import { DomainSet } from '#domain/policy/correspondents/domain-set.ts';
import { KnownAddresses } from '#domain/policy/correspondents/known-addresses.ts';
import { createTypist } from '#test/support/domain/policy/typist.ts';

const ANNA = 'anna@hospital.example';
const BEN = 'ben@hospital.example';
const OWN_DOMAINS = new DomainSet(['hospital.example']);

function usedByAnna(...addresses: string[]): KnownAddresses {
  const known = new KnownAddresses();
  for (const address of addresses) known.add(address, ANNA);
  return known;
}

function findLookAlike(address: string, histories: KnownAddresses[], author: string | null = ANNA) {
  const matches = histories.map((known) =>
    known.has(address)
      ? { isKnown: true, isConfirmed: known.isConfirmed(address) }
      : known.compare(address, author),
  );
  return assessRecipient(address, matches, OWN_DOMAINS).lookAlike;
}

const HISTORY = usedByAnna('mia.werner@gmail.com', 'lab@klinik-nord.de', 'info@abc.de', 'li@xn--fiqs8s.com');

for (const [kind, typed, suggestion] of [
  ['two swapped letters', 'mia.wrener@gmail.com', 'mia.werner@gmail.com'],
  ['m for rn', 'mia.wemer@gmail.com', 'mia.werner@gmail.com'],
  ['a typing error before a tag', 'mia.wrner+lab@gmail.com', 'mia.werner@gmail.com'],
  ['a known address at a similar provider', 'mia.werner@ymail.com', 'mia.werner@gmail.com'],
  ['a known address with a short domain', 'info@abd.de', 'info@abc.de'],
  ['a new address at a mistyped domain', 'ward@klinik-nrod.de', 'ward@klinik-nord.de'],
  ['a wrong top-level domain', 'ward@klinik-nord.co.uk', 'ward@klinik-nord.de'],
  ['Cyrillic letters', `ward@${domainToASCII('klіnіk-nоrd.de')}`, 'ward@klinik-nord.de'],
  ['a mistyped provider', 'new@hotmial.de', 'new@hotmail.de'],
  ['rn for m in a provider', 'new@grnail.com', 'new@gmail.com'],
  ['a provider under a wrong top-level domain', 'new@gmail.de', 'new@gmail.com'],
  ['a mistyped own domain', 'ben@hopsital.example', BEN],
] as const)
  it(`suggests the address that was meant for ${kind}`, () => {
    assert.deepEqual(findLookAlike(typed, [HISTORY]), { suggestion });
  });

for (const [kind, typed] of [
  ['a known address', 'mia.werner@gmail.com'],
  ['a known address with a tag', 'mia.werner+@gmail.com'],
  ['a new address at a known domain', 'ward@klinik-nord.de'],
  ['an address two keystrokes away', 'mio.werneck@gmail.com'],
  ['a provider that resembles another', 'new@ymail.com'],
  ['another domain of a provider', 'new@gmx.at'],
  ['a new address at another short domain', 'new@abd.de'],
  ['another name in a script without Latin look-alikes', `new@${domainToASCII('日本語.com')}`],
] as const)
  it(`finds no look-alike in ${kind}`, () => {
    assert.equal(findLookAlike(typed, [HISTORY]), undefined);
  });

it("reveals neither a colleague's address nor their domain", () => {
  for (const author of [BEN, null]) {
    assert.deepEqual(findLookAlike('mia.wrener@gmail.com', [HISTORY], author), {});
    assert.deepEqual(findLookAlike('lab@klinik-nrod.de', [HISTORY], author), {});
    assert.deepEqual(findLookAlike('x@gmial.com', [HISTORY], author), { suggestion: 'x@gmail.com' });
  }
});

for (const [domain, meant] of [
  ['gmial.com', 'gmail.com'],
  ['gmail.co', 'gmail.com'],
  ['grnail.com', 'gmail.com'],
  ['hopsital.example', 'hospital.example'],
])
  it(`neither trusts nor suggests an address at ${domain} until it has been confirmed`, () => {
    const history = usedByAnna(`mia@${domain}`);
    const find = (local: string) => findLookAlike(`${local}@${domain}`, [history]);
    for (const local of ['mia', 'mia+lab', 'mai', 'otto'])
      assert.deepEqual(find(local), { suggestion: `${local}@${meant}` });
    history.confirmed.add(`mia@${domain}`);
    for (const local of ['mia', 'mia+lab']) assert.equal(find(local), undefined);
    assert.deepEqual(find('mai'), { suggestion: `mia@${domain}` });
    assert.deepEqual(find('otto'), { suggestion: `otto@${meant}` });
  });

it('detects an error in an unconfirmed address at a misspelled domain, and suggests another or none', () => {
  assert.deepEqual(findLookAlike('mia@gmiall.com', [usedByAnna('mia@gmial.com')]), {});
  assert.deepEqual(findLookAlike('otto@gmiall.com', [usedByAnna('mia@gmial.com')]), {});
  assert.deepEqual(findLookAlike('mia@gmail.com', [usedByAnna('mia@gmial.com', 'mio@gmail.com')]), {
    suggestion: 'mio@gmail.com',
  });
});

it('does not question the correction of a misspelled provider', () => {
  assert.equal(findLookAlike('mia@gmail.com', [usedByAnna('mia@gmial.com')]), undefined);
});

it('suggests an own domain that is one keystroke from another', () => {
  const ownDomains = new DomainSet(['hospital.de', 'hospital.be']);
  assert.deepEqual(assessRecipient('ben@hopsital.de', [], ownDomains).lookAlike, {
    suggestion: 'ben@hospital.de',
  });
});

for (const domain of ['laposte.fr', 'orange.com', 'outlook.nl', 'hotmail.at', 'yahoo.co.nz'])
  it(`treats ${domain} like any other domain once an address there is known`, () => {
    const meant = `anna.berg@${domain}`;
    const mistyped = domain.replace(/^(.)(.)(.)/, '$1$3$2');
    const history = usedByAnna(meant);
    assert.ok(findLookAlike(meant, [usedByAnna()]));
    for (const local of ['anna.berg', 'paul']) {
      assert.equal(findLookAlike(`${local}@${domain}`, [history]), undefined);
      assert.deepEqual(findLookAlike(`${local}@${mistyped}`, [history]), {
        suggestion: `${local}@${domain}`,
      });
    }
    assert.deepEqual(findLookAlike(`anna.brg@${domain}`, [history]), { suggestion: meant });
  });

it("trusts a known domain that resembles a provider's short name", () => {
  assert.deepEqual(findLookAlike('otto@aon.com', [usedByAnna()]), { suggestion: 'otto@aol.com' });
  assert.equal(findLookAlike('otto@aon.com', [usedByAnna('mia@aon.com')]), undefined);
});

it('trusts a domain that any history knows', () => {
  assert.equal(
    findLookAlike('ward@klinik-nord.at', [HISTORY, usedByAnna('office@klinik-nord.at')]),
    undefined,
  );
});

it('forgets an address and its domain with their last author', () => {
  const history = usedByAnna('lab@klinik-nord.de', 'lab@klinik-nord.de');
  history.add('lab@klinik-nord.de', BEN);
  history.delete('lab@klinik-nord.de', ANNA);
  assert.deepEqual(findLookAlike('lab@klinik-nrod.de', [history]), {});
  history.delete('lab@klinik-nord.de', BEN);
  for (const typed of ['lab@klinik-nrod.de', 'lab@klinik-nord.com'])
    assert.equal(findLookAlike(typed, [history]), undefined);
});

it('corrects every single-keystroke error in a known address', () => {
  const mistype = createTypist(1);
  for (let round = 0; round < 1000; round += 1) {
    const meant = round % 2 === 0 ? 'mia.werner@gmail.com' : 'info@abc.de';
    const typed = mistype(meant);
    assert.deepEqual(findLookAlike(typed, [HISTORY]), { suggestion: meant }, typed);
  }
});
