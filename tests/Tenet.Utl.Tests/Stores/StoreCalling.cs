using Tenet.Archive;

namespace Tenet.Utl.Tests.Stores;

/// <summary>What the tests of all stores need.</summary>
internal static class StoreCalling
{
    // The AWS SDK must look neither at the user's files nor for the role of the machine.
    static StoreCalling()
    {
        foreach (string name in Environment.GetEnvironmentVariables().Keys.Cast<string>().Where(static name => name.StartsWith("AWS_", StringComparison.Ordinal)))
            Environment.SetEnvironmentVariable(name, null);
        Environment.SetEnvironmentVariable("AWS_EC2_METADATA_DISABLED", "true");
        Environment.SetEnvironmentVariable("AWS_CONFIG_FILE", "/dev/null");
        Environment.SetEnvironmentVariable("AWS_SHARED_CREDENTIALS_FILE", "/dev/null");
        Environment.SetEnvironmentVariable("AWS_REGION", "us-east-1");
    }

    public static StoreLimits Patient { get; } = new() { FirstPause = TimeSpan.FromMilliseconds(1), PartBytes = 256 << 10 };

    public static StoreLimits Hasty { get; } = Patient with { Silence = TimeSpan.FromMilliseconds(500) };

    public static byte[] Bytes(int count, int seed = 0)
    {
        byte[] bytes = new byte[count];
        new Random(seed).NextBytes(bytes);
        return bytes;
    }

    /// <summary>Runs a call that blocks, and fails if it does not end.</summary>
    public static Task RunAsync(Action call) => Task.Factory.StartNew(call, default, TaskCreationOptions.LongRunning, TaskScheduler.Default).WaitAsync(Eventually.Limit);

    public static async Task<string> FailureAsync(Action call) => (await Assert.ThrowsAsync<IOException>(() => RunAsync(call))).Message;

    public static byte[] Rest(Stream source)
    {
        using (source)
        {
            using MemoryStream all = new();
            source.CopyTo(all);
            return all.ToArray();
        }
    }

    public static S3Store OpenS3(string bucket, string prefix, Uri endpoint, StoreLimits limits, Amazon.Runtime.AWSCredentials credentials, Uri? tokenEndpoint = null) =>
        new(bucket, prefix, endpoint, limits, () => Task.FromResult(credentials), tokenEndpoint);

    /// <summary>Sees only the given variables, as <c>NAME=VALUE</c>. Unless they name a metadata service, that is a closed port on loopback.</summary>
    public static AzureStore OpenAzure(string url, StoreLimits limits, TestAuthority? authority, params string[] variables)
    {
        Dictionary<string, string> given = new() { ["AZURE_POD_IDENTITY_AUTHORITY_HOST"] = "http://127.0.0.1:1" };
        foreach (string[] variable in variables.Select(static variable => variable.Split('=', 2)))
            given[variable[0]] = variable[1];
        return new AzureStore(
            (ArchiveAddress.InAzure)ArchiveAddress.Parse(url),
            limits,
            given.GetValueOrDefault,
            () => authority is null ? Foundation.Certificates.ServerTrust.OfSystem() : Foundation.Certificates.ServerTrust.OfFile(authority.File));
    }
}
