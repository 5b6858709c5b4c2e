namespace Tenet.Ctl.Tests;

public sealed class DebugLogTests
{
    [Theory]
    [InlineData(true, "--debug")]
    [InlineData(false, "--debug=false")]
    public async Task Debug_tells_which_endpoint_fails(bool told, string flag)
    {
        string endpoint = $"127.0.0.1:{Ports.Next()}";
        (int code, string output, string error) = (0, "", "");

        // On a busy machine the timeout may pass before the first attempt has failed.
        await Eventually.TrueAsync("the tool has tried to connect", async complaint =>
        {
            (code, output, error) = await Tool.RunAsync("get", "a", "--endpoints", endpoint, "--command-timeout", "200ms", flag);
            return error.Contains("last connection error", StringComparison.Ordinal) || complaint.Note(error);
        });
        Assert.NotEqual(0, code);
        Assert.Equal("", output);
        Assert.Equal(told, error.Contains($"\"logger\":\"etcd-client\",\"msg\":\"{endpoint} is not used for a while: ", StringComparison.Ordinal));
        Assert.Equal(told, error.Contains("ETCDCTL_ENDPOINTS=", StringComparison.Ordinal));
    }
}
