using Google.Protobuf;
using Tenet.Ctl.Usage;

namespace Tenet.Ctl.Tests.Usage;

public class DisconnectTests
{
    [Fact]
    public async Task The_name_that_top_prints_reaches_each_member_as_its_bytes()
    {
        await using FakeMember first = await FakeMember.StartAsync();
        await using FakeMember second = await FakeMember.StartAsync();
        first.ClusterUrls = [first.Url, second.Url];
        Assert.Equal(
            (0, $"Closed 2 connections of {FakeMember.HostileText} at {first.Url}\nClosed 2 connections of {FakeMember.HostileText} at {second.Url}\n", ""),
            await DisconnectAsync(first.Url, FakeMember.HostileText, "--cluster"));
        Assert.Equal(FakeMember.Hostile, Assert.Single(first.Disconnected));
        Assert.Equal(FakeMember.Hostile, Assert.Single(second.Disconnected));
    }

    [Fact]
    public async Task A_member_that_cannot_tell_does_not_stop_the_others()
    {
        await using FakeMember etcd = await FakeMember.StartAsync(knowsUsage: false);
        await using FakeMember member = await FakeMember.StartAsync();
        (int code, string output, string error) = await DisconnectAsync($"{etcd.Url},{member.Url}", "address:::1", "-w", "json");
        Assert.Equal((1, $$"""[{"endpoint":"{{member.Url}}","member_id":"abc","caller":"address:::1","connections":2}]""" + "\n"), (code, output));
        Assert.StartsWith($"Failed to disconnect at endpoint {etcd.Url} (this member cannot tell who uses it", error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(128, "disconnect command needs one caller: user:NAME, cert:COMMON-NAME or address:IP")]
    [InlineData(128, "\"alice\" is not a caller: use user:NAME, cert:COMMON-NAME or address:IP", "alice")]
    [InlineData(128, "\"10.0.0.7:4000\" is not a caller: use user:NAME, cert:COMMON-NAME or address:IP", "10.0.0.7:4000")]
    [InlineData(128, "\"user:\" is not a caller: use user:NAME, cert:COMMON-NAME or address:IP", "user:")]
    [InlineData(128, "\"10.0.0.7:4000\" is not an IP address: give it without a port or brackets", "address:10.0.0.7:4000")]
    [InlineData(128, "\"[::1]:4000\" is not an IP address: give it without a port or brackets", "address:[::1]:4000")]
    [InlineData(128, @"the caller has an invalid escape: write a backslash as \\", @"user:a\")]
    [InlineData(4, "fields not supported as output format", "user:alice", "-w", "fields")]
    public async Task Wrong_arguments_close_nothing(int exitCode, string error, params string[] words)
    {
        await using FakeMember member = await FakeMember.StartAsync();
        Assert.Equal((exitCode, "", $"Error: {error}\n"), await DisconnectAsync(member.Url, words));
        Assert.Empty(member.Disconnected);
    }

    [Fact]
    public void Any_bytes_are_printable_and_can_be_read_back()
    {
        Random random = new(1);
        for (int i = 0; i < 5000; i++)
        {
            byte[] bytes = [.. Enumerable.Range(0, random.Next(12)).Select(_ => random.Next(2) == 0 ? (byte)random.Next(256) : " \\\"x"u8[random.Next(4)])];
            string text = PrintedText.Name(bytes);
            Assert.Equal(text, PrintedText.Sentence(text.Trim()));
            Assert.Equal(bytes, PrintedText.TryParse(text));
        }

        Assert.Equal(ByteString.CopyFromUtf8("cert:a \"b\"").ToByteArray(), PrintedText.TryParse("cert:a \"b\""));
    }

    private static Task<(int ExitCode, string Out, string Error)> DisconnectAsync(string url, params string[] words) =>
        Tool.RunAsync(["disconnect", "--endpoints", url, "--dial-timeout=30s", "--command-timeout=30s", .. words]);
}
