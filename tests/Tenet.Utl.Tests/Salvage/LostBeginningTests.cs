using System.Buffers.Binary;
using static Tenet.Utl.Tests.Salvage.CrashedMember;

namespace Tenet.Utl.Tests.Salvage;

/// <summary>Without the meta pages, only the other pages tell their size.</summary>
public sealed class LostBeginningTests
{
    [Theory]
    [InlineData(1_024)]
    [InlineData(4_096)]
    [InlineData(16_384)]
    [InlineData(65_536)]
    public async Task The_keys_are_found_although_a_value_looks_like_a_page_of_another_size(int pageBytes)
    {
        CrashedMember member = new(Evidence.None, Live, pageBytes);
        member.Change(Database, bytes =>
        {
            Array.Clear(bytes, 0, 2 * pageBytes);

            // The header of a leaf, where page 3 would be if pages had half the size.
            BinaryPrimitives.WriteUInt64LittleEndian(bytes.AsSpan(3 * pageBytes / 2), 3);
            bytes[3 * pageBytes / 2 + 8] = 2;
        });

        Salvaged saved = await member.SalvageAsync("--keep-doubtful-keys");

        Assert.Equal(member.Truth.Keys.Keys, saved.Doubtful);
        Assert.Equal(member.Truth.Keys.Values.Select(static each => each.Value), saved.State.Keys.Values.Select(static each => each.Value));
    }

    private static void Live(CrashedMember member)
    {
        for (int i = 0; i < 20; i++)
            member.Put($"k{i}", $"value {i}".PadRight(member.PageBytes / 4, '.'));
        member.Member.Backend.CommitNow();
    }
}
