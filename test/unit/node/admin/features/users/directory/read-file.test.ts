/** User exports of common products, in every format, and files that are damaged or ambiguous. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { gzipSync } from 'node:zlib';
import { isAddress } from '#domain/users/aliases.ts';
import type { ListFile } from '#node/admin/features/users/directory/import-types.ts';
import { parseListFile } from '#node/admin/features/users/directory/read-file.ts';
import { buildSheet, buildWorkbook, buildZip } from '#test/support/node/admin/workbook.ts';

const read = (content: string | Buffer, choices: Partial<ListFile> = {}) =>
  parseListFile(
    { bytes: Buffer.from(content as string), encoding: null, columns: [], ...choices },
    async () => ({
      findUsersByName: () => [],
      isGroup: () => false,
    }),
  );
/** Each row as "line kind address name". */
const readRows = async (content: string | Buffer, choices: Partial<ListFile> = {}) =>
  (await read(content, choices)).rows.map(({ line, kind, address, name }) =>
    `${line} ${kind} ${address} ${name}`.trim(),
  );
const readWarnings = async (content: string | Buffer, choices: Partial<ListFile> = {}) =>
  (await read(content, choices)).file.warnings.map(({ message }) => message).join('\n');

/** Each has Zoë, who works in Radiology, and Piet, whose account is disabled. */
const EXPORTS = {
  'Entra ID': [
    ['userPrincipalName', 'displayName', 'mail', 'department', 'accountEnabled'],
    ['e17@example.org', 'Zoë de Wit', 'zoe@example.org', 'Radiology', 'True'],
    ['e18@example.org', 'Piet Bos', 'piet@example.org', '', 'False'],
  ],
  'Microsoft 365': [
    ['Block credential', 'Department', 'Display name', 'Proxy addresses', 'User principal name'],
    ['False', 'Radiology', 'Zoë de Wit', 'smtp:z+wit@example.org+SMTP:zoe@example.org', 'e17@example.org'],
    ['True', '', 'Piet Bos', 'SMTP:piet@example.org', 'e18@example.org'],
  ],
  'Google Workspace': [
    [
      'First Name [Required]',
      'Last Name [Required]',
      'Email Address [Required]',
      'Status [READ ONLY]',
      'Recovery Email',
      'Department',
    ],
    ['Zoë', 'de Wit', 'zoe@example.org', 'Active', 'zoe@home.example', 'Radiology'],
    ['Piet', 'Bos', 'piet@example.org', 'Suspended', '', ''],
  ],
  'Active Directory': [
    ['UserPrincipalName', 'Name', 'EmailAddress', 'Department', 'userAccountControl'],
    ['e17@example.org', 'Zoë de Wit', 'Zoe@Example.org', 'Radiology', '512'],
    ['e18@example.org', 'Piet Bos', 'piet@example.org', '', '514'],
  ],
  'a German staff list': [
    ['Name', 'Vorname', 'E-Mail', 'Abteilung', 'Aktiv'],
    ['de Wit', 'Zoë', 'zoe@example.org', 'Radiology', 'ja'],
    ['Bos', 'Piet', 'piet@example.org', '', 'nein'],
  ],
  'a Dutch staff list': [
    ['Achternaam', 'Tussenvoegsel', 'Voornaam', 'E-mailadres', 'Afdeling', 'Status'],
    ['Wit', 'de', 'Zoë', 'zoe@example.org', 'Radiology', 'actief'],
    ['Bos', '', 'Piet', 'piet@example.org', '', 'inactief'],
  ],
  'a French staff list': [
    ['Nom', 'Prénom', 'Courriel', 'Service', 'Actif'],
    ['de Wit', 'Zoë', 'zoe@example.org', 'Radiology', 'oui'],
    ['Bos', 'Piet', 'piet@example.org', '', 'non'],
  ],
};

describe('an export of users', () => {
  for (const [product, table] of Object.entries(EXPORTS)) {
    it(`is read from ${product}, in every format`, async () => {
      const texts = [',', ';', '\t', '|'].flatMap((separator) =>
        ['', '"'].map((quote) =>
          table.map((cells) => `${cells.map((cell) => quote + cell + quote).join(separator)}\r\n`).join(''),
        ),
      );
      const files = texts.flatMap((text) => [
        Buffer.from(text),
        Buffer.from(text, 'latin1'),
        Buffer.from(`\ufeff${text}`, 'utf16le'),
        Buffer.from(`\ufeff${text}`, 'utf16le').swap16(),
      ]);
      const workbook = await buildWorkbook({ Staff: buildSheet(table) });
      for (const file of [...files, workbook, gzipSync(workbook)]) {
        assert.deepEqual(await readRows(file), [
          '2 user zoe@example.org Zoë de Wit',
          '3 disabled piet@example.org Piet Bos',
        ]);
        const { entries, problems, file: description } = await read(file, { seats: true });
        assert.deepEqual(entries[0]?.attributes, { department: ['Radiology'] });
        assert.deepEqual(problems, []);
        assert.deepEqual(description.warnings, []);
      }
    });
  }

  it('yields the SMTP proxy addresses, whatever separates them', async () => {
    const values = [
      'SIP:jo@example.org',
      'X400:C=DE;A= ;S=Doe;',
      'smtp:j+d@example.org',
      'X500:/o=Ex/ou=Admin Group/cn=jo',
      'SMTP:jo@example.org',
    ];
    for (const joined of [
      ...[' ', '+', ';', ',', '|'].map((separator) => values.join(separator)),
      `{${values.join(', ')}}`,
    ]) {
      const { entries, problems } = await read(`Name\tEmailAddresses\nJo\t${joined}\n`);
      assert.equal(entries[0]?.name, 'jo@example.org', joined);
      assert.deepEqual(entries[0]?.also.filter(isAddress), ['j+d@example.org'], joined);
      assert.deepEqual(problems, [], joined);
    }
  });

  it('takes the mail column rather than an alias that comes first', async () => {
    assert.deepEqual(await readRows('Aliases,Mail\nj@example.org,jo@example.org'), ['2 user jo@example.org']);
  });

  it('keeps shared mailboxes active, and never gives a guest their sign-in name', async () => {
    const text = `UPN,mail,AccountDisabled,RecipientTypeDetails
s@example.org,ward@example.org,True,SharedMailbox
svc@example.org,,False,
g_x.example#EXT#@tenant.example,,False,GuestMailUser`;
    assert.deepEqual(await readRows(text), [
      '2 user ward@example.org',
      '3 sign-in-name svc@example.org',
      '4 no-address',
    ]);
  });

  it("has Microsoft's attribute names normalised, except one that rules already use", async () => {
    const text = 'mail,companyName,officeLocation,Country/Region\njo@example.org,Clinic,B2,NL';
    assert.deepEqual((await read(text)).attributes, ['company', 'office', 'country']);
    assert.deepEqual((await read(text, { columns: ['companyName'] })).attributes, [
      'companyName',
      'office',
      'country',
    ]);
  });

  it("is read from Google's group members", async () => {
    const { kind, entries } = await read(
      'Group Email [Required],Member Email,Member Type\nit@example.org,jo@example.org,USER',
    );
    assert.equal(kind, 'groups');
    assert.deepEqual(
      entries.map(({ name, groups }) => ({ name, groups })),
      [{ name: 'jo@example.org', groups: ['it@example.org'] }],
    );
  });

  it('keeps its rows and line numbers in a long CSV file, in every encoding', async () => {
    const count = 3000;
    const lines = Array.from(
      { length: count },
      (_, n) => `u${n}@example.org;"Ward ${n}\r\nTeam ${'x'.repeat(n % 50)}";\r\n`,
    );
    const csv = `sep=;\r\nMail;Groups;Name\r\n${lines.join('')}z@example.org;;Zoë\r\n`;
    for (const file of [gzipSync(csv), Buffer.from(csv, 'latin1'), Buffer.from(`\ufeff${csv}`, 'utf16le')]) {
      const rows = await readRows(file);
      assert.equal(rows.length, count + 1);
      assert.equal(rows.at(-1), `${2 * count + 3} user z@example.org Zoë`);
    }
    const mixed = Buffer.concat([
      Buffer.from(csv.replace('Ward', 'Wärd').replace('ë', 'e')),
      Buffer.from('y@example.org;;Zoë', 'latin1'),
    ]);
    await assert.rejects(read(mixed), new RegExp(`line ${2 * count + 4}: .*not UTF-8`));
  });

  it('keeps its rows and line numbers in a long LDIF file', async () => {
    const count = 3000;
    const ldif = Array.from(
      { length: count },
      (_, n) => `dn: uid=u${n},o=x\nmail: u${n}@exa\n mple.org\n\n`,
    ).join('');
    const { rows, problems } = await read(`${ldif}dn: uid=z,o=x\ncn: Z\nmail: z@example.org`);
    assert.equal(rows.length, count + 1);
    assert.equal(rows.at(-1)?.line, 4 * count + 1);
    assert.equal(rows.at(-1)?.name, 'Z');
    assert.deepEqual(problems, []);
  });
});

describe('a quotation mark', () => {
  for (const [problem, rows] of [
    ['is never closed', 'b@example.org,"IT\nc@example.org,HR'],
    ['is closed by a later cell', 'b@example.org,"IT\nc@example.org,HR\nd@example.org,"Sales"'],
    ['is closed by a later stray one', 'b@example.org,"IT\nc@example.org,Disks 5"'],
    ['is closed by the next cell', '"b@example.org,"IT"\n"c@example.org","HR"'],
  ])
    it(`that ${problem} is refused with its line`, () =>
      assert.rejects(read(`mail,department\na@example.org,"A\nB"\n\n${rows}\n`), /line 5: a quotation mark/));

  it('is text within a cell', async () => {
    const text =
      'mail,name\na@example.org,Jo "JJ" Doe\nb@example.org,"Bo" Doe\nc@example.org,"""Cy"",""C""\nDoe"';
    assert.deepEqual(
      (await read(text)).rows.map(({ name }) => name),
      ['Jo "JJ" Doe', '"Bo" Doe', '"Cy","C"'],
    );
  });
});

describe('an ambiguous file', () => {
  for (const [cause, text, warning] of [
    ['a name that has lost a letter', 'mail,Name\njo@example.org,J?rg', /Line 2: “J\?rg”.*-Encoding UTF8/],
    ['a group that has lost a letter', 'mail;memberOf\njo@example.org;CN=?rzte,DC=x', /“\?rzte”/],
    ['text that was encoded twice', 'mail,Name\njo@example.org,JÃ¶rg', /wrong encoding/],
    ['a sign-in name used as the address', 'UPN,Name\njo@example.org,Jo', /sign-in name in UPN/],
    [
      'two address columns',
      'E-Mail,Work email,Name\njo@home.example,jo@example.org,Jo',
      /jo@home\.example is the primary address.*Work email/,
    ],
    [
      'an address column with an unknown heading',
      'Contact,Name\njo@example.org,Jo',
      /column Contact is used/,
    ],
    [
      'columns without headings',
      'Jo\tjo@example.org',
      /column #2 is used.*\n.*column #1 is used as the name/,
    ],
    ['a repeated address', 'mail,Name\njo@example.org,Jo\nJO@example.org,Jo', /Line 3 repeats/],
    ['an unknown status', 'mail,Name,Status\njo@example.org,Jo,on leave', /“on leave” in Status/],
    ['a row with too few cells', 'mail,Name,Groups\njo@example.org,J', /Line 2 has fewer cells/],
    [
      'an address above the headings',
      'a@example.org,A\nmail,Name\njo@example.org,Jo',
      /Line 1 contains an email address/,
    ],
    ['a user without a name', 'mail\njo@example.org', /without a name/],
    [
      'a malformed LDIF line',
      'dn: uid=jo\ncn: Jo\nmail: jo@example.org\nmail j@example.org',
      /Line 4 is not LDIF/,
    ],
  ] as const)
    it(`causes a warning for ${cause}`, async () =>
      assert.match(await readWarnings(text, { seats: true }), warning));

  it('is read without warnings once its columns are mapped', async () => {
    const text = 'Staff\nE-Mail,Dienstlich,Wer,Station\njo@home.example,jo@example.org,Jo,B2';
    const mapping = { '#1': 'ignore', dienstlich: 'address', Wer: 'name', Station: 'attribute:Abteilung' };
    const { entries, file } = await read(text, { mapping });
    assert.deepEqual(entries, [
      { name: 'jo@example.org', also: ['name:Jo'], attributes: { department: ['B2'] }, groups: [] },
    ]);
    assert.deepEqual(file.warnings, []);
    await assert.rejects(
      read(text, { mapping: { Raum: 'name' } }),
      /no column Raum\. It has: E-Mail, Dienstlich/,
    );
    await assert.rejects(read(text, { mapping: { Wer: 'person' } }), /Choose one of: address/);
  });
});

it('does not take a table for LDIF because its title names a version', async () => {
  assert.deepEqual(await readRows('Version: 1.2;\nMail;Name\njo@example.org;Jo\n'), [
    '3 user jo@example.org Jo',
  ]);
});

it('warns of the letters that "CSV (MS-DOS)" loses', async () => {
  const file = Buffer.from('Name;Mail\nJ\x81rgen;jo@example.org\n', 'latin1');
  assert.match(await readWarnings(file), /Line 2: “J\?rgen” seems to have lost letters/);
});

describe('a workbook', () => {
  it('may have shared, rich and inline strings, numbers, formulas and gaps', async () => {
    const strings = [
      '<t>Mail</t>',
      '<t>Name</t>',
      '<r><t>Jo </t></r><r><rPr><b/></rPr><t>O&apos;Doe</t></r><rPh><t>x</t></rPh>',
      '<t>Cost center</t>',
      '<t>Enabled</t>',
    ];
    const header = [0, 1, 3, 4].map((n, index) => `<c r="${'ACDE'[index]}2" t="s"><v>${n}</v></c>`).join('');
    const row =
      '<x:c r="A7" t="str"><x:f>B7&amp;"@"</x:f><x:v>jo@example.org</x:v></x:c><c r="B7" s="1"/><c r="C7" t="s"><v>2</v></c><c r="D7"><v>4711</v></c><c r="E7" t="b"><v>0</v></c>';
    const sheet = `<sheetData><row r="2">${header}</row><row r="7" hidden="1">${row}</row></sheetData><mergeCells><mergeCell ref="A1:E1"/><mergeCell ref="D7:D8"/></mergeCells>`;
    const file = await buildWorkbook(
      { Staff: sheet, Old: buildSheet([['Mail'], ['old@example.org']]) },
      strings,
    );
    assert.deepEqual(await readRows(file), ["7 disabled jo@example.org Jo O'Doe"]);
    assert.deepEqual((await read(file)).entries[0]?.attributes, { costCenter: ['4711'] });
    assert.match(await readWarnings(file), /also has: Old.*\nRow 7 is hidden.*\nThe cells D7:D8/);
    assert.deepEqual(await readRows(file, { sheet: 'old' }), ['2 user old@example.org']);
    await assert.rejects(read(file, { sheet: 'New' }), /It has: Staff, Old/);
  });

  /** A workbook in which `cell` is Jo's department. */
  const fileWith = (cell: string) =>
    buildWorkbook({
      Staff: buildSheet([['Mail', 'Department'], ['jo@example.org']]).replace(
        '</row></sheetData>',
        `${cell}$&`,
      ),
    });

  it('yields numbers as Excel shows them', async () => {
    for (const [stored, shown] of [
      ['4711.1000000000004', '4711.1'],
      ['4.91711234567E+11', '491711234567'],
      ['12345678901234567', '12345678901234567'],
    ]) {
      const { entries } = await read(await fileWith(`<c><v>${stored}</v></c>`));
      assert.deepEqual(entries[0]?.attributes, { department: [shown] });
    }
  });

  it('causes a warning for a formula that failed or was never calculated', async () => {
    const failed = await fileWith('<c t="e"><f>VLOOKUP(A2,D:E,2)</f><v>#N/A</v></c>');
    assert.match(await readWarnings(failed), /Line 2 has the formula error #N\/A in the column Department/);
    assert.match(await readWarnings('Mail;Gruppen\njo@example.org;#NV\n'), /formula error #NV/);
    assert.match(await readWarnings(await fileWith('<c><f>D2</f><v/></c>')), /Row 2 .* never calculated/);
    assert.equal(await readWarnings(await fileWith('<c t="str"><f>""</f><v/></c>')), '');
  });

  it('is refused if it is damaged, too large or something else', async () => {
    const file = await buildWorkbook({ Staff: buildSheet([['Mail'], ['jo@example.org']]) });
    const withDirectoryField = (offset: number, value: number): Buffer => {
      const copy = Buffer.from(file);
      copy.writeUInt32LE(value, copy.lastIndexOf('PK\x01\x02') + offset);
      return copy;
    };
    const checksumOffset = 16;
    const unpackedSizeOffset = 24;
    for (const damaged of [
      file.subarray(0, -30),
      withDirectoryField(checksumOffset, 1),
      withDirectoryField(unpackedSizeOffset, 10),
    ])
      await assert.rejects(read(damaged), /it is damaged/);
    await assert.rejects(read(withDirectoryField(unpackedSizeOffset, 2 ** 30)), /larger than 200 MB/);
    await assert.rejects(read(await buildZip({ 'content.xml': '' })), /not an Excel workbook/);
    const compoundFileSignature = Buffer.from('d0cf11e0a1b11ae1', 'hex');
    await assert.rejects(read(compoundFileSignature), /\.xls file or a password-protected/);
  });
});

it('warns of rows that a spreadsheet has moved into a cell, but not of a cell with several lines', async () => {
  const savedWith = (cell: string) => `mail;department\nzoe@example.org;"${cell}"\n`;
  assert.match(
    await readWarnings(savedWith('Lab\nPiet Bos,piet@example.org,Ward')),
    /^Line 2 .* further rows/,
  );
  assert.equal(await readWarnings(savedWith('Lab\nlab@example.org, ward@example.org\nWard, Floor 2')), '');
});

it('warns of a shared address that is only a name', async () => {
  const fileSigningAs = (values: string): string => `Email,Sign as\njo@example.org,${values}`;
  assert.match(
    await readWarnings(fileSigningAs('lab@example.org|Radiology')),
    /^Line 2: “Radiology” is not an email address/,
  );
  assert.equal(await readWarnings(fileSigningAs('lab@example.org|Ward@example.org')), '');
});

it('removes invisible characters from groups and attributes, but keeps the joiners of Persian', async () => {
  const persian = 'نامه\u200cها';
  const hex = `X'${Buffer.from('Wa\u200brd').toString('hex')}'`;
  const text = `mail,department,groups\njo@example.org,Radio\u00adlogy\u200d,\u200eBo\u200bard;${persian};${hex}`;
  const [entry] = (await read(text)).entries;
  assert.deepEqual(entry?.attributes, { department: ['Radiology'] });
  assert.deepEqual(entry?.groups, ['Board', persian, 'Ward']);
  assert.match(await readWarnings(text), /^Line 2 has invisible characters .* affected: 2/);
  const { entries } = await read('group,member\nBoard\u2060,jo@example.org');
  assert.deepEqual(entries[0]?.groups, ['Board']);
});

it("removes Excel's text prefix from an address, but no other apostrophe", async () => {
  const text = "mail\n'jo@example.org\no'brien@example.org\n'o'neil@example.org\n<'t.hart@example.org>";
  assert.deepEqual(
    (await read(text)).entries.map(({ name }) => name),
    ['jo@example.org', "o'brien@example.org", "o'neil@example.org", "'t.hart@example.org"],
  );
  assert.match(await readWarnings(text), /^Line 2: the apostrophe .* affected: 2/);
});

it("warns of an alias that is another row's primary address", async () => {
  const text = 'mail,aliases\njo@example.org,Al@example.org\nal@example.org,al@example.org;a@example.org';
  assert.match(await readWarnings(text), /^Line 2 has the alias al@example.org, .* affected: 1/);
});

it('reads a quoted cell that follows a space', async () => {
  for (const separator of [',', ';', '\t']) {
    const text = 'mail, title, name, department\njo@example.org,, "Doe, Jo"\n \nal@example.org, , Al, IT';
    assert.deepEqual(await readRows(text.replaceAll(',', separator)), [
      `2 user jo@example.org Doe${separator === '\t' ? ' ' : separator} Jo`,
      '4 user al@example.org Al',
    ]);
  }
  await assert.rejects(read('mail, name, title\njo@example.org, "Doe, "CEO"'), /line 2: a quotation/);
  await assert.rejects(read('mail, name\njo@example.org, "Doe\nal@example.org, "Al"'), /line 2: a quotation/);
});
