namespace Tenet.Reference.Tests.Friends;

/// <summary>A project of src or apps.</summary>
/// <param name="Name">Its name, which is also that of its assembly.</param>
/// <param name="ProjectFile">The text of its project file.</param>
/// <param name="Sources">The texts of its C# files.</param>
/// <param name="Assembly">Null if these tests do not reference the project.</param>
internal sealed record Project(string Name, string ProjectFile, string[] Sources, CompiledAssembly? Assembly)
{
    public static Project Read(string projectFile)
    {
        string name = Path.GetFileNameWithoutExtension(projectFile);
        string assembly = Path.Combine(AppContext.BaseDirectory, $"{name}.dll");
        string[] sources = [.. Directory.EnumerateFiles(Path.GetDirectoryName(projectFile)!, "*.cs", SearchOption.AllDirectories).Select(File.ReadAllText)];
        return new(name, File.ReadAllText(projectFile), sources, File.Exists(assembly) ? new CompiledAssembly(File.ReadAllBytes(assembly)) : null);
    }
}
