using System.Buffers.Binary;
using System.Text;
using Tenet.Foundation.Checksums;
using static Tenet.Utl.Tests.Salvage.CrashedMember;

namespace Tenet.Utl.Tests.Salvage;

/// <summary>How far the correction of a bit is believed, where no checkpoint confirms it. The history has three leaves or more.</summary>
public sealed class FlippedBitTests
{
    private const int LargePage = 65_536;

    [Theory]
    [InlineData(4_096)]
    [InlineData(16_384)]
    public async Task In_a_page_of_up_to_16_KiB_it_costs_nothing(int pageBytes)
    {
        CrashedMember member = Crashed(pageBytes, Keys());
        member.Files.FlipBit(Database, Find(member, "value 4"), 0);
        await AssertCompleteAsync(member);
    }

    [Fact]
    public async Task In_the_records_of_a_larger_page_it_casts_doubt_only_on_their_keys()
    {
        CrashedMember member = Crashed(LargePage, Keys());
        member.Files.FlipBit(Database, Find(member, "value 4"), 0);
        Salvaged saved = await member.SalvageAsync("--keep-doubtful-keys");
        Assert.Equal(("k3 k4 k5", false), (string.Join(' ', saved.Doubtful), saved.HasUnnamed));
        Assert.Equal(member.Truth.Keys.Values.Select(static each => each.Value), saved.State.Keys.Values.Select(static each => each.Value));
    }

    [Fact]
    public async Task So_it_does_in_a_large_value_on_small_pages()
    {
        CrashedMember member = new(Evidence.None, static each =>
        {
            for (int i = 0; i < 3; i++)
                each.Put($"k{i}", $"value {i}".PadRight(20_000, '.'));
            each.Member.Backend.CommitNow();
        });
        member.Files.FlipBit(Database, Find(member, "value 1"), 0);
        Assert.Equal(["k1"], (await member.SalvageAsync()).Doubtful);
    }

    [Fact]
    public async Task Among_more_than_16_KiB_of_names_it_casts_doubt_on_older_keys_too()
    {
        CrashedMember member = Crashed(LargePage, Keys(nameBytes: 6_000));
        member.Files.FlipBit(Database, Find(member, "value 4"), 0);
        Salvaged saved = await member.SalvageAsync();
        Assert.Equal((6, true), (saved.Doubtful.Length, saved.HasUnnamed));
    }

    [Fact]
    public async Task The_names_of_a_corrected_page_that_belongs_elsewhere_are_not_believed()
    {
        CrashedMember member = Crashed(LargePage, Keys());
        int at = Find(member, "value 4");
        member.Change(Database, bytes =>
        {
            Span<byte> page = bytes.AsSpan(at / LargePage * LargePage, LargePage);
            page[0]++;
            Seal(page);
        });
        member.Files.FlipBit(Database, at, 0);
        Salvaged saved = await member.SalvageAsync();
        Assert.Equal(("k0 k1 k2", true), (string.Join(' ', saved.Doubtful), saved.HasUnnamed));
    }

    [Theory]
    [InlineData("the count of elements", 10)]
    [InlineData("the length of a value", 28)]
    [InlineData("the unused end", LargePage - 100)]
    public async Task Where_it_breaks_the_form_of_a_large_page_it_costs_nothing(string place, int offset)
    {
        CrashedMember member = Crashed(LargePage, Keys());
        member.Files.FlipBit(Database, Find(member, "value 4") / LargePage * LargePage + offset, 0);
        Assert.True((await member.SalvageAsync()).ExitCode == 0, place);
    }

    [Fact]
    public async Task In_a_large_page_with_few_bytes_it_costs_nothing()
    {
        CrashedMember member = Crashed(LargePage, Keys());
        member.Files.FlipBit(Database, Find(member, "value 9"), 0);
        await AssertCompleteAsync(member);
    }

    [Theory]
    [InlineData(4_096)]
    [InlineData(LargePage)]
    public async Task Other_damage_that_looks_like_a_bit_in_the_unused_end_is_not_believed(int pageBytes)
    {
        CrashedMember member = Crashed(pageBytes, Keys());
        int at = Find(member, "value 9");
        member.Change(Database, bytes =>
        {
            Span<byte> page = bytes.AsSpan(at / pageBytes * pageBytes, pageBytes);
            "wrong"u8.CopyTo(bytes.AsSpan(at));
            page[^100] = 1;
            Seal(page);
            page[^100] = 0;
        });
        Assert.DoesNotContain("k9", (await member.SalvageAsync()).State.Keys.Keys);
    }

    /// <summary>Three leaves with three records each, and one with small records.</summary>
    private static Action<CrashedMember> Keys(int nameBytes = 2) => member =>
    {
        int recordBytes = (member.PageBytes * 9 / 10 - 16) / 3 - 50;
        for (int i = 0; i < 9; i++)
            member.Put($"k{i}".PadRight(nameBytes, '.'), $"value {i}".PadRight(recordBytes - nameBytes, '.'));
        for (int i = 0; i < 5; i++)
            member.Put("k9", (i < 4 ? "older" : "value 9").PadRight(member.PageBytes / 32, '.'));
        member.Member.Backend.CommitNow();
    };

    private static CrashedMember Crashed(int pageBytes, Action<CrashedMember> live) => new(Evidence.None, live, pageBytes);

    private static int Find(CrashedMember member, string text) => member.Files.ReadFile(Database).AsSpan().IndexOf(Encoding.ASCII.GetBytes(text));

    private static void Seal(Span<byte> page) => BinaryPrimitives.WriteUInt32LittleEndian(page[^4..], Crc32C.Compute(page[..^8]));

    private static async Task AssertCompleteAsync(CrashedMember member)
    {
        Salvaged saved = await member.SalvageAsync();
        Assert.True(saved.ExitCode == 0, saved.Said);
        Assert.Equal(member.Truth.Keys, saved.State.Keys);
    }
}
