/**
 * Creates a passkey or signs in with one (Web Authentication). The form's data attributes describe the request; the
 * browser's response goes into its `passkey` field, and the form is submitted.
 */
const fromBase64Url = (text) =>
  Uint8Array.from(atob(text.replace(/-/g, '+').replace(/_/g, '/')), (one) => one.charCodeAt(0));
const toBase64Url = (bytes) =>
  btoa(String.fromCharCode(...new Uint8Array(bytes)))
    .replace(/\+/g, '-')
    .replace(/\//g, '_')
    .replace(/=+$/, '');

for (const form of document.querySelectorAll('form[data-passkey]')) {
  const button = form.querySelector('button');
  if (!window.PublicKeyCredential) continue;
  for (const one of document.querySelectorAll('.passkey-only')) one.hidden = false;
  form.addEventListener('submit', async (event) => {
    if (form.elements.passkey.value !== '') return;
    event.preventDefault();
    button.disabled = true;
    try {
      const credential = form.dataset.passkey === 'make' ? await make(form.dataset) : await use(form.dataset);
      form.elements.passkey.value = JSON.stringify(credential);
      form.submit();
    } catch {
      form.querySelector('[role=status]').textContent = form.dataset.failed;
      button.disabled = false;
    }
  });
}

async function make({ challenge, rp, organisation, account, user, known }) {
  const { id, response } = await navigator.credentials.create({
    publicKey: {
      challenge: fromBase64Url(challenge),
      rp: { id: rp, name: organisation || rp },
      user: { id: fromBase64Url(user), name: account, displayName: account },
      pubKeyCredParams: [-7, -8, -257].map((alg) => ({ type: 'public-key', alg })),
      excludeCredentials: toCredentialDescriptors(known),
      authenticatorSelection: { residentKey: 'discouraged', userVerification: 'discouraged' },
      attestation: 'none',
    },
  });
  return {
    id,
    client: toBase64Url(response.clientDataJSON),
    publicKey: toBase64Url(response.getPublicKey()),
    data: toBase64Url(response.getAuthenticatorData()),
  };
}

async function use({ challenge, rp, known }) {
  const { id, response } = await navigator.credentials.get({
    publicKey: {
      challenge: fromBase64Url(challenge),
      rpId: rp,
      allowCredentials: toCredentialDescriptors(known),
      userVerification: 'discouraged',
    },
  });
  return {
    id,
    client: toBase64Url(response.clientDataJSON),
    data: toBase64Url(response.authenticatorData),
    signature: toBase64Url(response.signature),
  };
}

const toCredentialDescriptors = (known) =>
  known
    .split(' ')
    .filter(Boolean)
    .map((id) => ({ type: 'public-key', id: fromBase64Url(id) }));
