using System.Text;
using Tenet.App.CommandLine;
using Tenet.App.Machines;
using Tenet.Foundation.Files;
using Tenet.Foundation.Logging;
using Tenet.Hosting.Settings;
using Tenet.Server;

namespace Tenet.App.Setup;

/// <summary>The text of a machine's configuration before it is saved, and the machine that it describes.</summary>
internal sealed class ConfigurationDraft(string path, string pki)
{
    private readonly Dictionary<string, string> _changes = [];
    private string _text = "";

    public FlagValues Values { get; private set; } = new();

    public Machine Machine { get; private set; } = null!;

    /// <summary>The settings that differ from the loaded text, each with a line for the operator.</summary>
    public IReadOnlyDictionary<string, string> Changes => _changes;

    /// <exception cref="IOException">The text is not that of a machine in this directory.</exception>
    public void Load(string text)
    {
        _changes.Clear();
        Read(text);
    }

    /// <exception cref="IOException">The text has a form that only a person can edit.</exception>
    public void Change(Dictionary<string, string> settings)
    {
        string text = _text;
        foreach ((string name, string value) in settings)
        {
            _changes[name] = $"{name}: {ConfigurationWriter.Quoted(Values.Text(name))} -> {ConfigurationWriter.Quoted(value)}";
            text = ConfigurationEdit.Set(path, text, name, value);

            // An older version needs the key named, and refuses it without an archive.
            if (name == "backup-url")
                text = ConfigurationEdit.Set(path, text, "backup-key-file", value.Length == 0 ? "" : Machine.Options.Member.ArchiveKeyFile!);
        }

        Read(text);
    }

    /// <summary>Replaces the file atomically. Its mode and a link to it stay.</summary>
    /// <param name="share">Lets the service read a file. That must hold from the moment at which the file has its name.</param>
    public void Save(Action<string> share)
    {
        bool exists = File.Exists(path);
        string target = (exists ? File.ResolveLinkTarget(path, returnFinalTarget: true)?.FullName : null) ?? path;
        WholeFile.Write(OsFileSystem.Instance, target + ".new", Encoding.UTF8.GetBytes(_text));
        if (exists && !OperatingSystem.IsWindows())
            File.SetUnixFileMode(target + ".new", File.GetUnixFileMode(target));
        share(target + ".new");
        OsFileSystem.Instance.Rename(target + ".new", target);
        OsFileSystem.Instance.SyncDirectory(Path.GetDirectoryName(target)!);
    }

    private void Read(string text)
    {
        (_text, Values) = (text, ConfigurationEdit.Read(path, text));
        if (Values.Text("pki-dir") != pki)
            throw new IOException($"{path} was not written by this command. Move it away, or give another --dir");
        Machine = new Machine(Values, Configuration.Options(Values), NoLog.Instance);
    }
}
