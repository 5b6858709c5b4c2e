using Tenet.App.CommandLine;
using Tenet.Foundation.Logging;
using Tenet.Hosting.Settings;

namespace Tenet.App.Tests;

public sealed class ImageDefaultsTests
{
    private const string Open = "http://0.0.0.0:2379";
    private const string Closed = "http://localhost:2379";
    private const string Own = "http://127.0.0.1:2379";

    [Theory]
    [InlineData("", Open, Own)]
    [InlineData("--name=a", Open, Own)]
    [InlineData("ETCD_PEER_AUTO_TLS=true", Open, Own)]
    [InlineData("ETCD_LISTEN_CLIENT_URLS=" + Open, Open, Own)]
    [InlineData("--listen-client-urls=" + Own, Own, Own)]
    [InlineData("ETCD_ADVERTISE_CLIENT_URLS=http://a:12379", Open, "http://a:12379")]
    [InlineData("ETCD_ADVERTISE_CLIENT_URLS=https://a:2379", Closed, "https://a:2379")]
    [InlineData("--advertise-client-urls=http://[::1]:2379", Closed, "http://[::1]:2379")]
    [InlineData("--advertise-client-urls=http://a:2379 --client-cert-auth", Closed, "http://a:2379")]
    [InlineData("--cert-file=a --key-file=b", Closed, Closed)]
    [InlineData("--name=a ETCD_PEER_AUTO_TLS=true", Closed, Closed)]
    public void The_image_opens_its_port_unless_the_user_says_otherwise(string given, string listens, string advertises)
    {
        ILookup<bool, string> words = $"TENET_DEFAULT_CLIENT_PORT=2379 {given}".Trim().Split(' ').ToLookup(word => word[0] == '-');
        FlagValues flags = FlagParserTests.Parsed([.. words[true]]);
        Assert.Null(EnvironmentVariables.Apply(words[false].Select(word => word.Split('=')).ToDictionary(pair => pair[0], pair => pair[1]), flags, NoLog.Instance));
        Assert.Null(Configuration.Refusal(flags));
        Assert.Equal((listens, advertises), (flags.Text("listen-client-urls"), flags.Text("advertise-client-urls")));
    }
}
