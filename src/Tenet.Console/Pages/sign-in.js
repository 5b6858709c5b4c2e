import { signIn } from './api.js';
import { ask, field, h } from './dom.js';
import { readRights } from './rights.js';

let isOpen = false;

/** Asks for name and password while authentication is on. */
export async function openSignIn() {
  if (isOpen) return;
  isOpen = true;
  const name = h('input', { name: 'user', autocomplete: 'username', required: true, autofocus: true });
  const password = h('input', { name: 'password', type: 'password', autocomplete: 'current-password', required: true });
  const done = await ask({
    title: 'Sign in',
    body: [h('p', {}, 'This cluster has authentication enabled. You stay signed in until you close or reload this tab.'), field('User', name), field('Password', password)],
    yes: 'Sign in',
    submit: async () => {
      await signIn(name.value, password.value);
      await readRights(name.value);
      return true;
    },
  });
  isOpen = false;
  if (done) dispatchEvent(new CustomEvent('signed-in'));
}
