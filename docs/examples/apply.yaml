# sealgate apply -f apply.yaml --dry-run
organisations: [town]

domains:
  example.org: { language: en }
  town.example: { organisation: town, language: de, recipients: people }

roles:
  help-desk: [see-mails, change-partners]

operators:
  anna: { name: Anna Müller, roles: [administrator] }
  tom: { name: Tom de Vries, roles: [user-operator, help-desk], organisation: town }

connectionLimits:
  recipientsMax: 200

keyServers:
  sources:
    - { kind: wkd, name: Web Key Directory, addresses: [partner.example] }

pdfPolicy:
  expiresAfterDays: 365
