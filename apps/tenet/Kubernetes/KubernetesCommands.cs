using System.Security.Cryptography;
using System.Text.Json;
using Tenet.Server.Plans;

namespace Tenet.App.Kubernetes;

/// <summary>What the pods of the Helm chart run (docs/spec/chart.md).</summary>
internal static class KubernetesCommands
{
    private const int Done = 0;
    private const int Failed = 1;
    private const int WrongUsage = 2;
    private const int Attempts = 20;

    private const string Usage = """
        The Helm chart runs these commands in its pods:

          tenet kubernetes member [--without-users] [flags]
            Start a member that follows the chart's plan.

          tenet kubernetes secrets <json>
            Make the Secrets that are missing.
        """;

    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(2);

    public static async Task<int> RunAsync(string[] arguments)
    {
        try
        {
            return arguments switch
            {
                ["member", "--without-users", .. string[] flags] => await RunMemberAsync(flags, hasUsers: false),
                ["member", .. string[] flags] => await RunMemberAsync(flags, hasUsers: true),
                ["secrets", ['{', ..] json] => await MakeSecretsAsync(JsonSerializer.Deserialize(json, ChartDocuments.Default.WantedSecrets)!),
                ["--help" or "-h"] => End(Done, Usage),
                _ => End(WrongUsage, Usage),
            };
        }
        catch (Exception failure) when (failure is IOException or JsonException or CryptographicException)
        {
            return End(Failed, $"Error: {failure.Message}");
        }
    }

    private static async Task<int> RunMemberAsync(string[] flags, bool hasUsers)
    {
        using KubernetesApi api = KubernetesApi.OfPod();
        bool isNew = ChartUpkeep.IsNewInstallation(flags, Environment.GetEnvironmentVariable);
        return await Launcher.RunMemberAsync(isNew ? ChartUpkeep.TurnOn(flags, Environment.GetEnvironmentVariable) : flags, (options, _) =>
        {
            PlannedMember self = new(options.Member.Name, options.Member.AdvertisePeerUrls[0]);
            if (!self.PeerUrl.Contains($"//{self.Name}.", StringComparison.Ordinal))
                throw new IOException("--name and --initial-advertise-peer-urls must name the pod: take them out of extraArgs");
            return options with
            {
                Plan = new ChartPlanSource(api, self, hasUsers, TimeProvider.System) { IsNewInstallation = isNew },
                RevokedClients = options.ClientTls.TrustedCaFile is { Length: > 0 } ca ? ReplacedCertificates.OfUsers(ca) : null,
                RevokedPeers = options.PeerTls.CertFile is { Length: > 0 } own ? ReplacedCertificates.OfPeers(own, TimeProvider.System) : null,
            };
        });
    }

    private static async Task<int> MakeSecretsAsync(WantedSecrets wanted)
    {
        using KubernetesApi api = KubernetesApi.OfPod();
        SecretStore secrets = new(api, wanted.Labels, Console.Out);
        for (int attempt = 1; ; attempt++)
        {
            try
            {
                if (await new ReleaseCheck(api, secrets, wanted).ProblemsAsync() is [_, ..] problems)
                    return End(Failed, string.Join('\n', problems));
                await new SecretMaker(secrets, TimeProvider.System).MakeAsync(wanted);
                return Done;
            }
            catch (IOException failure) when (attempt < Attempts)
            {
                // The Job's role, or the network of its pod, may be a moment late.
                Console.Error.WriteLine($"{failure.Message}; trying again");
                await Task.Delay(Pause);
            }
        }
    }

    private static int End(int code, string message)
    {
        Console.Error.WriteLine(message);
        return code;
    }
}
