using System.Reflection;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;

namespace Tenet.Samples.Tests.Documents;

/// <summary>Compiles and runs code in this process. It gets no namespaces but the implicit ones of its SDK.</summary>
internal static class Example
{
    private const string ReadableConsole = """
        public static class Console
        {
            public static readonly List<string> Lines = [];
            public static void WriteLine(object? value) => Lines.Add($"{value}");
        }
        """;

    private static readonly string[] s_implicit = ["System", "System.Collections.Generic", "System.IO", "System.Linq", "System.Net.Http", "System.Threading", "System.Threading.Tasks"];

    private static readonly string[] s_implicitForWeb =
    [
        .. s_implicit, "Microsoft.AspNetCore.Builder", "Microsoft.AspNetCore.Http",
        "Microsoft.Extensions.Configuration", "Microsoft.Extensions.DependencyInjection", "Microsoft.Extensions.Hosting", "Microsoft.Extensions.Logging",
    ];

    public static string[] Errors(string code, LanguageVersion language = default) =>
        Describe(Compile(code, OutputKind.DynamicallyLinkedLibrary, language).GetDiagnostics(), DiagnosticSeverity.Error);

    public static Assembly Load(string code, OutputKind kind) => Assembly.Load(Emit($"{code}\n{ReadableConsole}", kind));

    public static byte[] Emit(string code, OutputKind kind)
    {
        using MemoryStream assembly = new();
        string[] warnings = Describe(Compile(code, kind).Emit(assembly).Diagnostics, DiagnosticSeverity.Warning);
        Assert.True(warnings.Length == 0, string.Join('\n', warnings));
        return assembly.ToArray();
    }

    /// <summary>Runs a whole program and returns the lines that it printed.</summary>
    public static async Task<List<string>> RunAsync(string program)
    {
        Assembly assembly = Load(program, OutputKind.ConsoleApplication);
        await Task.Run(() => assembly.EntryPoint!.Invoke(null, [Array.Empty<string>()])).WaitAsync(TimeSpan.FromSeconds(60));
        return (List<string>)assembly.GetType("Console")!.GetField("Lines")!.GetValue(null)!;
    }

    private static CSharpCompilation Compile(string code, OutputKind kind, LanguageVersion language = default)
    {
        string[] lines = code.Split('\n');
        string[] namespaces = lines.Contains("#:sdk Microsoft.NET.Sdk.Web") ? s_implicitForWeb : s_implicit;
        string usings = string.Concat(namespaces.Select(static name => $"global using {name};"));
        string withoutDirectives = string.Join('\n', lines.Where(static line => !line.StartsWith("#:", StringComparison.Ordinal)));
        return CSharpCompilation.Create(
            $"Example-{Guid.NewGuid()}",
            [CSharpSyntaxTree.ParseText(withoutDirectives, new(language)), CSharpSyntaxTree.ParseText(usings, new(language))],
            Document.Libraries,
            new CSharpCompilationOptions(kind, nullableContextOptions: NullableContextOptions.Enable));
    }

    private static string[] Describe(IEnumerable<Diagnostic> all, DiagnosticSeverity least) =>
        [.. all.Where(found => found.Severity >= least).Select(static found => $"{found.GetMessage()}\n    {LineOf(found.Location)}")];

    private static string? LineOf(Location place) => place.SourceTree?.GetText().Lines.GetLineFromPosition(place.SourceSpan.Start).ToString();
}
