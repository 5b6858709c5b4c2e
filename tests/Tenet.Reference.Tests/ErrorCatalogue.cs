using System.Globalization;
using System.Reflection;
using System.Text.RegularExpressions;
using Tenet.Protocol.Errors;

namespace Tenet.Reference.Tests;

/// <summary>A class that may make refusals. Each of its properties and methods that returns one is a row of the reference.</summary>
/// <param name="Title">Its heading in the reference.</param>
/// <param name="Source">Its file below src, whose path gives the name of the class. Core is no part of a namespace.</param>
internal sealed record ErrorCatalogue(string Title, string Source)
{
    public const BindingFlags Statics = BindingFlags.Static | BindingFlags.Public | BindingFlags.NonPublic;

    /// <summary>Numbers from here on stand in for arguments. They fit into a byte, and no text has them.</summary>
    private const int FirstStandIn = 241;

    public static ErrorCatalogue[] All { get; } =
    [
        new("etcd's errors", "Tenet.Protocol/Errors/EtcdErrors.cs"),
        new("Requests that only Tenet refuses", "Tenet.Protocol/Errors/ArgumentErrors.cs"),
        new("Memory and space", "Tenet.Protocol/Errors/LimitErrors.cs"),
        new("Writes with an ID", "Tenet.Protocol/Errors/OnceErrors.cs"),
        new("Other errors of a member", "Tenet.Server/Core/Errors/MemberErrors.cs"),
        new("Locks and elections", "Tenet.Server/Core/Services/Recipes/RecipeErrors.cs"),
        new("Times of revisions", "Tenet.Server/Features/Journal/JournalErrors.cs"),
        new("Past states and the archive", "Tenet.Server/Features/Archive/ArchiveErrors.cs"),
        new("gRPC", "Tenet.Rpc/Refusals.cs"),
        new("JSON gateway", "Tenet.Rpc/Gateway/GatewayRefusals.cs"),
        new("gRPC proxy", "Tenet.Proxy/Calls/ProxyErrors.cs"),
        new("Tokens and certificates", "Tenet.Server/Features/Pki/PkiErrors.cs"),
        new("The cluster's record", "Tenet.Server/Core/Records/RecordErrors.cs"),
        new("Quotas of prefixes", "Tenet.Server/Features/Quotas/QuotaErrors.cs"),
        new("Between members", "Tenet.Server/Core/Errors/PeerErrors.cs"),
    ];

    public Type Class => Assembly.Load(Source.Split('/')[0]).GetType(Path.ChangeExtension(Source, null).Replace("/Core/", "/").Replace('/', '.'), throwOnError: true)!;

    public IEnumerable<MethodInfo> Entries => Class.GetMethods(Statics).Where(static method => method.ReturnType == typeof(EtcdError));

    /// <summary>Texts and codes come from running the entries. The meanings are their comments, so an IDE shows the same.</summary>
    public IEnumerable<ErrorRow> Rows()
    {
        string source = File.ReadAllText(Path.Combine(SourceTree.Root, "src", Source));
        return Entries.Select(entry => RowOf(entry, source)).OrderBy(static row => row.Text, StringComparer.Ordinal).ThenBy(static row => row.Code, StringComparer.Ordinal);
    }

    private static ErrorRow RowOf(MethodInfo entry, string source)
    {
        ParameterInfo[] parameters = entry.GetParameters();
        EtcdError error = (EtcdError)entry.Invoke(null, [.. parameters.Select(StandIn)])!;
        string text = parameters.Aggregate(error.Message, static (message, parameter) => message.Replace($"{StandIn(parameter)}", Placeholder(parameter)));
        string name = entry.Name.Replace("get_", "");
        return new ErrorRow(name, text, Enum.IsDefined(error.Code) ? $"{(int)error.Code} {error.Code}" : "any", MeaningOf(name, source));
    }

    private static object StandIn(ParameterInfo parameter) => parameter.ParameterType.IsEnum
        ? Enum.ToObject(parameter.ParameterType, FirstStandIn + parameter.Position)
        : Convert.ChangeType(FirstStandIn + parameter.Position, parameter.ParameterType, CultureInfo.InvariantCulture);

    private static string Placeholder(ParameterInfo parameter) => $"{{{Regex.Replace(parameter.Name!, "[A-Z]", " $0").ToLowerInvariant()}}}";

    private static string MeaningOf(string name, string source)
    {
        string comment = Regex.Match(source, $@"(?m)(^ +///.*\n)+ +\w+ static EtcdError {name}\b").Value;
        string summary = Regex.Match(Regex.Replace(comment, @"\s*/// ", " "), "<summary>(.*)</summary>").Groups[1].Value;
        return Regex.Replace(summary, "</?c>", "`").Trim();
    }
}

internal sealed record ErrorRow(string Name, string Text, string Code, string Meaning);
