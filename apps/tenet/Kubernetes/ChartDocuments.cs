using System.Text.Json.Serialization;

namespace Tenet.App.Kubernetes;

/// <summary>Reads what the chart renders for the program (docs/spec/chart.md). A missing field is an error, never a default.</summary>
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(ChartPlan))]
[JsonSerializable(typeof(WantedSecrets))]
internal sealed partial class ChartDocuments : JsonSerializerContext;

/// <summary>The content of the ConfigMap NAME-plan.</summary>
internal sealed record ChartPlan(int Size, bool TakesOver, ChartUser[]? Users, ChartRestore? Restore)
{
    public const int LargestSize = 7;
}

internal sealed record ChartUser(string Name, SecretKey? Password, ChartPermission[] Permissions);

internal sealed record SecretKey(string Secret, string Key);

internal sealed record ChartPermission(string Prefix, string Access);

/// <summary>Without a snapshot, the source is the archive.</summary>
internal sealed record ChartRestore(string Time, string Snapshot, ulong BumpRevision, string Replaces);

/// <summary>The argument of <c>tenet kubernetes secrets</c>.</summary>
/// <param name="StatefulSet">Its name.</param>
/// <param name="Source">Where the first data comes from: <c>archive</c>, <c>snapshot</c>, <c>volumes</c>, or empty.</param>
/// <param name="Labels">Those of new objects.</param>
/// <param name="Authorities">The CAs.</param>
/// <param name="Passwords">The names of Secrets with a password.</param>
/// <param name="TokenKey">The name of the Secret that signs tokens, or empty.</param>
/// <param name="ArchiveKey">The name of the Secret that encrypts the archive, or empty.</param>
internal sealed record WantedSecrets(
    string StatefulSet, string Source, Dictionary<string, string> Labels, WantedAuthority[] Authorities, string[] Passwords, string TokenKey, string ArchiveKey);

internal sealed record WantedAuthority(string Secret, WantedCertificate[] Certificates);

internal sealed record WantedCertificate(string Secret, string CommonName, string[] Hosts);
