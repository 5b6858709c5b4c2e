using System.Reflection;
using System.Text.RegularExpressions;
using Tenet.Protocol.Errors;
using static Tenet.Reference.Tests.Page;

namespace Tenet.Reference.Tests;

public sealed class ErrorsPageTests
{
    private static readonly string[] Assemblies = ["Tenet.Protocol", "Tenet.State", "Tenet.Server", "Tenet.Rpc", "Tenet.Proxy"];

    [Fact]
    public void The_page_has_every_error_with_a_fixed_text()
    {
        // The meanings are the comments of the catalogue, so an IDE shows the same.
        string source = File.ReadAllText(Path.Combine(SourceTree.Root, "src/Tenet.Protocol/Errors/EtcdErrors.cs"));
        Dictionary<string, string> meanings = Regex.Matches(source, @"<summary>(.*)</summary>\n +public static EtcdError (\w+) \{")
            .ToDictionary(static found => found.Groups[2].Value, static found => Regex.Replace(found.Groups[1].Value, "</?c>", "`"));
        Dictionary<EtcdError, string> catalogue = typeof(EtcdErrors).GetProperties().ToDictionary(static error => (EtcdError)error.GetValue(null)!, error => meanings[error.Name]);
        IEnumerable<EtcdError> others =
            from type in Assemblies.SelectMany(static name => Assembly.Load(name).GetTypes())
            where !type.ContainsGenericParameters
            from field in type.GetFields(BindingFlags.Static | BindingFlags.Public | BindingFlags.NonPublic)
            where field.FieldType == typeof(EtcdError)
            select (EtcdError)field.GetValue(null)!;

        new Page("Errors")
            .Add("What a call can fail with: the text, and the gRPC status code. [Troubleshooting](../../docs/operations/troubleshooting.md) starts from symptoms and log lines instead.")
            .Add("## etcd's errors")
            .Table(["text", "code", "meaning"], Sorted(catalogue.Keys).Select(error => (string[])[Code(error.Message), CodeOf(error), catalogue[error]]))
            .Add("## Other errors")
            .Add("These come from Tenet's own limits, locks and elections, the transport and the proxy. Errors whose text has a number or a name in it are not listed.")
            .Table(["text", "code"], Sorted(others.Except(catalogue.Keys)).Select(static error => (string[])[Code(error.Message), CodeOf(error)]))
            .AssertIsStoredAs("errors");
    }

    private static IEnumerable<EtcdError> Sorted(IEnumerable<EtcdError> errors) =>
        errors.OrderBy(static error => error.Message, StringComparer.Ordinal).ThenBy(static error => error.Code);

    private static string CodeOf(EtcdError error) => $"{(int)error.Code} {error.Code}";
}
