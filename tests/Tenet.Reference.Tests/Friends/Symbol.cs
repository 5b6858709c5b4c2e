using System.Reflection.Metadata;

namespace Tenet.Reference.Tests.Friends;

/// <summary>A type or a member. A nested type is written as <c>Outer.Inner</c>, and only a method has a signature.</summary>
internal sealed record Symbol(string Assembly, string Namespace, string Type, string Member = "", string Signature = "")
{
    public string FullTypeName => $"{Namespace}.{Type}";

    /// <summary>Gets the type of a handle, without type arguments. Returns null if it has no name, such as an array.</summary>
    public static Symbol? OfType(MetadataReader reader, EntityHandle handle) => handle.Kind switch
    {
        _ when handle.IsNil => null,
        HandleKind.TypeDefinition => Of(reader, reader.GetTypeDefinition((TypeDefinitionHandle)handle)),
        HandleKind.TypeReference => Of(reader, reader.GetTypeReference((TypeReferenceHandle)handle)),
        HandleKind.TypeSpecification => Of(reader, reader.GetTypeSpecification((TypeSpecificationHandle)handle)),
        _ => null,
    };

    public override string ToString() => Member.Length == 0 ? Type : $"{Type}.{Member}";

    private static Symbol Of(MetadataReader reader, TypeDefinition type)
    {
        string name = reader.GetString(type.Name);
        if (OfType(reader, type.GetDeclaringType()) is { } outer)
            return outer with { Type = $"{outer.Type}.{name}" };
        return new(reader.GetString(reader.GetAssemblyDefinition().Name), reader.GetString(type.Namespace), name);
    }

    private static Symbol Of(MetadataReader reader, TypeReference type)
    {
        string name = reader.GetString(type.Name);
        if (OfType(reader, type.ResolutionScope) is { } outer)
            return outer with { Type = $"{outer.Type}.{name}" };
        AssemblyReference assembly = reader.GetAssemblyReference((AssemblyReferenceHandle)type.ResolutionScope);
        return new(reader.GetString(assembly.Name), reader.GetString(type.Namespace), name);
    }

    private static Symbol? Of(MetadataReader reader, TypeSpecification type)
    {
        BlobReader signature = reader.GetBlobReader(type.Signature);
        if (signature.ReadSignatureTypeCode() != SignatureTypeCode.GenericTypeInstance)
            return null;

        // Class or struct.
        signature.ReadSignatureTypeCode();
        return OfType(reader, signature.ReadTypeHandle());
    }
}
