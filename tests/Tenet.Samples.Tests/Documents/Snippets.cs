using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace Tenet.Samples.Tests.Documents;

/// <summary>Makes one source file of a page's snippets. A snippet has its own <c>using</c> lines and those of the page's first one.</summary>
internal static class Snippets
{
    /// <summary>The variables and methods that the texts assume. Types have their full names, so that no namespace is imported.</summary>
    private const string Context = """
        abstract class Reader
        {
            protected abstract string password { get; }
            protected abstract Microsoft.Extensions.Hosting.IHostApplicationBuilder builder { get; }
            protected abstract Tenet.Client.TenetClient client { get; }
            protected abstract Tenet.Client.KeyRange prefix { get; }
            protected abstract CancellationToken stop { get; }
            protected abstract void Replace(IReadOnlyList<Tenet.Client.KeyValue> items);
            protected abstract void Apply(IReadOnlyList<Tenet.Client.WatchEvent> events);
            protected abstract Task RunUntilAsync(CancellationToken lost);
            protected abstract Task LeadAsync(CancellationToken lost);
            protected abstract Task WorkAsync(long fencingRevision, CancellationToken lost);
        }
        """;

    public static string Source(params string[] blocks)
    {
        CompilationUnitSyntax[] snippets = [.. blocks.Select(static block => SyntaxFactory.ParseCompilationUnit(block))];
        return Context + string.Concat(snippets.Select((snippet, index) => $$"""

            namespace Snippet{{index}}
            {
                {{string.Join('\n', snippets[0].Usings.Concat(snippet.Usings).Select(static line => line.ToString()).Distinct())}}
                {{string.Concat(snippet.Members.Where(static member => member is not GlobalStatementSyntax).Select(static member => member.ToFullString()))}}
                abstract class Statements : Reader
                {
                    public async Task RunStatementsAsync()
                    {
                        {{string.Concat(snippet.Members.OfType<GlobalStatementSyntax>().Select(static member => member.ToFullString()))}}
                    }
                }
            }
            """));
    }
}
