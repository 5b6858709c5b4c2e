using System.Reflection;
using System.Runtime.Loader;
using Microsoft.VisualStudio.TestPlatform.Common.Filtering;

namespace Tenet.Dev.Tests;

/// <summary>A test method in a compiled assembly, with the values of its trait <c>Run</c>.</summary>
internal sealed record CompiledTest(string Name, string[] Run)
{
    /// <summary>Finds the tests as xunit does. Asking <c>dotnet test</c> for the list of each job would take minutes.</summary>
    public static CompiledTest[] Of(string project)
    {
        DirectoryInfo own = new(AppContext.BaseDirectory);
        string folder = Path.Combine(own.Parent!.Parent!.FullName, project, own.Name);
        Assert.True(Directory.Exists(folder), $"{project} is not built. Add it to Tenet.slnx if it is new, and run: ./dev test Dev.Tests.TableTests");
        AssemblyLoadContext context = new(project);
        context.Resolving += (_, name) => context.LoadFromAssemblyPath(Path.Combine(folder, $"{name.Name}.dll"));
        return
        [
            .. from type in context.LoadFromAssemblyPath(Path.Combine(folder, $"{project}.dll")).GetExportedTypes()
               where !type.IsAbstract || type.IsSealed
               from method in type.GetRuntimeMethods()
               where method.IsDefined(typeof(FactAttribute))
               select new CompiledTest($"{type.FullName}.{method.Name}", [.. RunOf(method), .. RunOf(type)]),
        ];
    }

    /// <summary>The filter is evaluated by the code that <c>dotnet test</c> uses.</summary>
    public bool IsIn(FilterExpressionWrapper filter) => filter.Evaluate(property => property == "Run" ? Run.FirstOrDefault() : Name);

    private static IEnumerable<string> RunOf(MemberInfo member) =>
        from attribute in member.CustomAttributes
        where attribute.AttributeType == typeof(TraitAttribute) && attribute.ConstructorArguments[0].Value is "Run"
        select (string)attribute.ConstructorArguments[1].Value!;
}
