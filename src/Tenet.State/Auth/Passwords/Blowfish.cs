using System.Runtime.CompilerServices;

namespace Tenet.State.Auth.Passwords;

/// <summary>The Blowfish cipher with the expensive key schedule that bcrypt is made of.</summary>
internal sealed class Blowfish
{
    private const int Rounds = 16;
    private const int SubkeyCount = Rounds + 2;
    private const int BoxSize = 256;

    // The initial state of the cipher is the fraction of pi: first the subkeys, then the four boxes.
    private readonly uint[] _subkeys = Pi.Fraction[..SubkeyCount].ToArray();
    private readonly uint[] _box0 = Box(0);
    private readonly uint[] _box1 = Box(1);
    private readonly uint[] _box2 = Box(2);
    private readonly uint[] _box3 = Box(3);

    /// <summary>Mixes a key and a salt into the state. An empty salt has no effect.</summary>
    public void Expand(ReadOnlySpan<uint> key, ReadOnlySpan<uint> salt)
    {
        for (int i = 0; i < SubkeyCount; i++)
            _subkeys[i] ^= key[i];
        uint left = 0;
        uint right = 0;
        int position = 0;
        Fill(_subkeys, salt, ref left, ref right, ref position);
        Fill(_box0, salt, ref left, ref right, ref position);
        Fill(_box1, salt, ref left, ref right, ref position);
        Fill(_box2, salt, ref left, ref right, ref position);
        Fill(_box3, salt, ref left, ref right, ref position);
    }

    /// <summary>Encrypts one block in place.</summary>
    // Runs a million times even for the first password, so it must not wait for tiered compilation.
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public void Encrypt(ref uint left, ref uint right)
    {
        uint[] subkeys = _subkeys;
        uint[] box0 = _box0;
        uint[] box1 = _box1;
        uint[] box2 = _box2;
        uint[] box3 = _box3;
        uint l = left ^ subkeys[0];
        uint r = right;
        for (int i = 1; i < Rounds; i += 2)
        {
            r ^= (((box0[l >> 24] + box1[(byte)(l >> 16)]) ^ box2[(byte)(l >> 8)]) + box3[(byte)l]) ^ subkeys[i];
            l ^= (((box0[r >> 24] + box1[(byte)(r >> 16)]) ^ box2[(byte)(r >> 8)]) + box3[(byte)r]) ^ subkeys[i + 1];
        }

        left = r ^ subkeys[Rounds + 1];
        right = l;
    }

    private static uint[] Box(int number) => Pi.Fraction.Slice(SubkeyCount + number * BoxSize, BoxSize).ToArray();

    private void Fill(uint[] words, ReadOnlySpan<uint> salt, ref uint left, ref uint right, ref int position)
    {
        for (int i = 0; i < words.Length; i += 2)
        {
            if (!salt.IsEmpty)
            {
                left ^= salt[position];
                right ^= salt[position + 1];
                position ^= 2;
            }

            Encrypt(ref left, ref right);
            words[i] = left;
            words[i + 1] = right;
        }
    }
}
