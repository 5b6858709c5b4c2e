using System.Reflection;
using System.Reflection.Emit;
using System.Reflection.Metadata;
using System.Reflection.Metadata.Ecma335;
using System.Reflection.PortableExecutable;
using Tenet.Protocol.Errors;
using static Tenet.Reference.Tests.Page;

namespace Tenet.Reference.Tests;

public sealed class ErrorsPageTests
{
    /// <summary>What <c>new</c> and <c>with</c> compile to.</summary>
    private static readonly string[] Makers = [".ctor", "<Clone>$"];

    [Fact]
    public void The_page_has_every_refusal()
    {
        Page page = new Page("Errors")
            .Add("What a call can fail with: the text, the gRPC status code, and what to do. Braces mark the parts of a text that vary. "
                + "[Troubleshooting](../../docs/operations/troubleshooting.md) starts from symptoms and log lines instead.");
        foreach (ErrorCatalogue catalogue in ErrorCatalogue.All)
        {
            page.Add($"## {catalogue.Title}")
                .Add($"From [`{catalogue.Class.Name}`](../../src/{catalogue.Source}).")
                .Table(["text", "code", "meaning"], catalogue.Rows().Select(static row => (string[])[Code(row.Text), row.Code, row.Meaning]));
        }

        page.AssertIsStoredAs("errors");
    }

    [Fact]
    public void Every_refusal_has_a_meaning() => AssertNone(
        from catalogue in ErrorCatalogue.All
        from row in catalogue.Rows()
        where !row.Meaning.EndsWith('.') || row.Meaning.Contains('<') || row.Text.Contains(row.Meaning.TrimEnd('.'), StringComparison.OrdinalIgnoreCase)
        select $"{row.Name} in {catalogue.Source} needs a <summary> in plain sentences: what was wrong, and what to do");

    [Fact]
    public void Only_the_entries_of_catalogues_make_refusals()
    {
        MethodBase[] making =
        [
            .. from path in Directory.EnumerateFiles(AppContext.BaseDirectory, "?enet*.dll")
               where !path.EndsWith(".Tests.dll", StringComparison.Ordinal)
               from method in MethodsThatMakeRefusals(path)
               where method.DeclaringType != typeof(EtcdError)
               select method,
        ];
        IEnumerable<MethodBase> allowed = ErrorCatalogue.All.SelectMany(static catalogue => catalogue.Entries.Append<MethodBase>(catalogue.Class.TypeInitializer!));

        AssertNone(making.Except(allowed).Select(static method => $"{method.DeclaringType}.{method.Name} makes an EtcdError; move it into a catalogue"));
        Assert.All(ErrorCatalogue.All, catalogue => Assert.Contains(making, method => method.DeclaringType == catalogue.Class));

        // A field without a property would get no row.
        Assert.All(
            ErrorCatalogue.All.SelectMany(static catalogue => catalogue.Class.GetFields(ErrorCatalogue.Statics)),
            static field => Assert.EndsWith("BackingField", field.Name, StringComparison.Ordinal));
    }

    /// <summary>Prints each problem in full; <c>Assert.Empty</c> would cut it off.</summary>
    private static void AssertNone(IEnumerable<string> problems) => Assert.All(problems, static problem => Assert.Fail(problem));

    /// <summary>Searches compiled code, because the source of a <c>new(...)</c> or a <c>with</c> need not name the type.</summary>
    private static MethodBase[] MethodsThatMakeRefusals(string path)
    {
        Module module = Assembly.Load(Path.GetFileNameWithoutExtension(path)).ManifestModule;
        using PEReader file = new(File.OpenRead(path));
        MetadataReader metadata = file.GetMetadataReader();
        OpCode[] calls = [OpCodes.Newobj, OpCodes.Call, OpCodes.Callvirt];
        byte[][] instructions = [.. from token in TokensOfMakers(module, metadata) from call in calls select (byte[])[(byte)call.Value, .. BitConverter.GetBytes(token)]];
        return
        [
            .. from method in metadata.MethodDefinitions
               let address = metadata.GetMethodDefinition(method).RelativeVirtualAddress
               where address != 0
               let code = file.GetMethodBody(address).GetILBytes()
               where instructions.Any(instruction => code.AsSpan().IndexOf(instruction) >= 0)
               select module.ResolveMethod(MetadataTokens.GetToken(method))!,
        ];
    }

    private static IEnumerable<int> TokensOfMakers(Module module, MetadataReader metadata)
    {
        if (module == typeof(EtcdError).Module)
            return Makers.SelectMany(typeof(EtcdError).GetMember).Select(static maker => maker.MetadataToken);
        return from handle in metadata.MemberReferences
               let member = metadata.GetMemberReference(handle)
               where member.Parent.Kind == HandleKind.TypeReference && Makers.Contains(metadata.GetString(member.Name))
               where metadata.GetString(metadata.GetTypeReference((TypeReferenceHandle)member.Parent).Name) == nameof(EtcdError)
               select MetadataTokens.GetToken(handle);
    }
}
