using System.Reflection;
using System.Reflection.Metadata;
using System.Reflection.PortableExecutable;
using System.Runtime.CompilerServices;

namespace Tenet.Reference.Tests.Friends;

/// <summary>Reads from an assembly's metadata what it offers only to friends, and what it uses of other assemblies.</summary>
internal sealed class CompiledAssembly
{
    public CompiledAssembly(byte[] image)
    {
        using PEReader file = new(new MemoryStream(image));
        MetadataReader reader = file.GetMetadataReader();
        ReadFriends(reader);
        ReadReferences(reader);
        foreach (TypeDefinitionHandle handle in reader.TypeDefinitions)
            ReadType(reader, reader.GetTypeDefinition(handle), Symbol.OfType(reader, handle)!);
    }

    /// <summary>The names in its InternalsVisibleTo attributes.</summary>
    public List<string> Friends { get; } = [];

    /// <summary>Its internal types and members. <c>protected internal</c> and <c>private protected</c> count as internal.</summary>
    public HashSet<Symbol> Internals { get; } = [];

    /// <summary>The constants and enum values that only friends see.</summary>
    public List<Symbol> Constants { get; } = [];

    public List<Symbol> References { get; } = [];

    /// <summary>Its overrides of internal methods. Metadata has no reference from an override to the overridden method.</summary>
    public List<(Symbol Type, string Method)> Overrides { get; } = [];

    public Dictionary<Symbol, Symbol?> BaseTypes { get; } = [];

    private static bool IsPublic(MetadataReader reader, TypeDefinition type) => (type.Attributes & TypeAttributes.VisibilityMask) switch
    {
        TypeAttributes.Public => true,
        TypeAttributes.NestedPublic or TypeAttributes.NestedFamily => IsPublic(reader, reader.GetTypeDefinition(type.GetDeclaringType())),
        _ => false,
    };

    private void ReadFriends(MetadataReader reader)
    {
        foreach (CustomAttribute attribute in reader.GetAssemblyDefinition().GetCustomAttributes().Select(reader.GetCustomAttribute))
        {
            if (attribute.Constructor.Kind != HandleKind.MemberReference)
                continue;
            MemberReference constructor = reader.GetMemberReference((MemberReferenceHandle)attribute.Constructor);
            if (Symbol.OfType(reader, constructor.Parent)?.Type != nameof(InternalsVisibleToAttribute))
                continue;

            // The arguments follow a prolog of two bytes.
            BlobReader arguments = reader.GetBlobReader(attribute.Value);
            arguments.Offset = sizeof(ushort);
            Friends.Add(new AssemblyName(arguments.ReadSerializedString()!).Name!);
        }
    }

    private void ReadReferences(MetadataReader reader)
    {
        References.AddRange(reader.TypeReferences.Select(handle => Symbol.OfType(reader, handle)!));
        foreach (MemberReference member in reader.MemberReferences.Select(reader.GetMemberReference))
        {
            if (Symbol.OfType(reader, member.Parent) is not { } type)
                continue;
            string signature = member.GetKind() == MemberReferenceKind.Method ? SignatureText.Of(member.DecodeMethodSignature(SignatureText.Provider, null)) : "";
            References.Add(type with { Member = reader.GetString(member.Name), Signature = signature });
        }
    }

    private void ReadType(MetadataReader reader, TypeDefinition definition, Symbol type)
    {
        BaseTypes[type] = Symbol.OfType(reader, definition.BaseType);
        if (!IsPublic(reader, definition))
            Internals.Add(type);
        foreach (FieldDefinitionHandle field in definition.GetFields())
            ReadField(reader, reader.GetFieldDefinition(field), type);
        foreach (MethodDefinitionHandle method in definition.GetMethods())
            ReadMethod(reader, reader.GetMethodDefinition(method), type);
    }

    private void ReadField(MetadataReader reader, FieldDefinition field, Symbol type)
    {
        bool isInternal = (field.Attributes & FieldAttributes.FieldAccessMask) switch
        {
            FieldAttributes.Private => false,
            FieldAttributes.Public or FieldAttributes.Family => Internals.Contains(type),
            _ => true,
        };
        if (!isInternal)
            return;
        Symbol symbol = type with { Member = reader.GetString(field.Name) };
        Internals.Add(symbol);
        if (field.Attributes.HasFlag(FieldAttributes.Literal))
            Constants.Add(symbol);
    }

    private void ReadMethod(MetadataReader reader, MethodDefinition method, Symbol type)
    {
        if ((method.Attributes & MethodAttributes.MemberAccessMask) is MethodAttributes.Private or MethodAttributes.Public or MethodAttributes.Family)
            return;
        string name = reader.GetString(method.Name);
        Internals.Add(type with { Member = name, Signature = SignatureText.Of(method.DecodeSignature(SignatureText.Provider, null)) });
        if ((method.Attributes & (MethodAttributes.Virtual | MethodAttributes.NewSlot)) == MethodAttributes.Virtual)
            Overrides.Add((type, name));
    }
}
