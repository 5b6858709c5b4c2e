using System.Text;
using Tenet.App.CommandLine;
using Tenet.App.Machines;
using Tenet.CommandLine;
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
    private Machine? _staged;

    public FlagValues Values { get; private set; } = new();

    public Machine Machine { get; private set; } = null!;

    /// <summary>The settings that differ from the loaded text, each with a line for the operator.</summary>
    public IReadOnlyDictionary<string, string> Changes => _changes;

    /// <summary>Where the text waits until it is put in place.</summary>
    public string NextPath => Target + ".new";

    /// <summary>A link to the file stays.</summary>
    private string Target => (File.Exists(path) ? File.ResolveLinkTarget(path, returnFinalTarget: true)?.FullName : null) ?? path;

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

    /// <summary>Forgets what the machine has read from its files.</summary>
    public void Reload() => Read(_text);

    /// <summary>The machine with its files and its data in a stage.</summary>
    public Machine In(Stage stage)
    {
        if (_staged is not null)
            return _staged;
        FlagValues values = ConfigurationEdit.Read(path, _text);
        values.Set(FlagTable.Find("pki-dir")!, stage.Pki);
        string? keys = Machine.Options.Member.ArchiveKeyFile;
        MemberOptions member = Machine.Options.Member with { DataDirectory = stage.Data, ArchiveKeyFile = keys == Machine.Files[MachineLayout.ArchiveKeys] ? null : keys };
        return _staged = new Machine(values, Machine.Options with { Member = member }, NoLog.Instance);
    }

    /// <summary>Writes the text durably beside the file, with that one's mode.</summary>
    /// <param name="share">Lets the service read a file. That must hold from the moment at which the file has its name.</param>
    public void Stage(Action<string> share)
    {
        using DurableFile next = new(OsFileSystem.Instance, NextPath);
        next.Write(Encoding.UTF8.GetBytes(_text));
        if (File.Exists(path) && !OperatingSystem.IsWindows())
            next.SetMode(File.GetUnixFileMode(Target));
        next.Finish();
        share(NextPath);
    }

    public void Discard()
    {
        DurableName.Delete(OsFileSystem.Instance, NextPath);
        DurableName.Delete(OsFileSystem.Instance, NextPath + DurableFile.DraftSuffix);
    }

    /// <summary>If no text is staged, it only syncs what a killed command has renamed.</summary>
    public void PutInPlace()
    {
        if (File.Exists(NextPath))
            DurableName.Rename(OsFileSystem.Instance, NextPath, Target);
        else
            OsFileSystem.Instance.SyncDirectory(Path.GetDirectoryName(Target)!);
    }

    private void Read(string text)
    {
        (_text, Values, _staged) = (text, ConfigurationEdit.Read(path, text), null);
        if (Values.Text("pki-dir") != pki)
            throw new IOException($"{path} was not written by this command. Move it away, or give another --dir");
        Machine = new Machine(Values, Configuration.Options(Values), NoLog.Instance);
    }
}
