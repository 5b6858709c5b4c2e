using System.Text;
using Tenet.Client.Connections;
using Tenet.CommandLine;
using Tenet.Ctl.Files;
using Tenet.Foundation.Files;

namespace Tenet.Ctl.Connection;

/// <summary>The user's contexts: a connection file for each, and a file that names the current one (docs/spec/connection-file.md).</summary>
/// <param name="directory">Null if the user has no place for them.</param>
internal sealed class ContextStore(string? directory)
{
    public const string Variable = "TENET_CONTEXTS";

    /// <summary>The context that is always there: this machine's member, as without any context.</summary>
    public const string Local = "local";

    private const string Extension = ".json";
    private const int NameLengthMax = 100;

    /// <summary>The names of the stored contexts, in order.</summary>
    public IReadOnlyList<string> Names => Directory.Exists(directory)
        ? [.. Directory.EnumerateFiles(directory, "*" + Extension, new EnumerationOptions()).Select(static file => Path.GetFileNameWithoutExtension(file)).Where(IsName).Order(StringComparer.Ordinal)]
        : [];

    /// <summary>The name of the current context, which may have been deleted by hand.</summary>
    /// <exception cref="CommandException">Its file cannot be read.</exception>
    public string Current
    {
        get
        {
            if (directory is null || !File.Exists(CurrentPath))
                return Local;
            try
            {
                using StreamReader file = new(CurrentPath);
                char[] start = new char[2 * NameLengthMax];
                string name = new string(start, 0, file.ReadBlock(start)).Trim();
                return name == Local || IsName(name) ? name : throw new IOException("it has no name of a context");
            }
            catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
            {
                throw new CommandException(ExitCode.BadArguments, $"cannot read {CurrentPath}: {failure.Message}. Choose a context with `tenetctl context use NAME`", failure);
            }
        }
    }

    private string Place => directory ?? throw new CommandException(ExitCode.InputOutput, $"this user has no home directory for contexts: set {Variable} to a directory");

    private string CurrentPath => Path.Combine(Place, "current");

    public static ContextStore OfUser()
    {
        if (Environment.GetEnvironmentVariable(Variable) is { Length: > 0 } given)
            return new(given);
        try
        {
            string settings = Environment.GetFolderPath(Environment.SpecialFolder.ApplicationData, Environment.SpecialFolderOption.DoNotVerify);
            return new(settings.Length > 0 ? Path.Combine(settings, "tenet", "contexts") : null);
        }
        catch (IOException)
        {
            // There is neither HOME nor /etc/passwd.
            return new(null);
        }
    }

    /// <summary>True for what can name a stored context. It needs no quotes in a shell, and is no path.</summary>
    public static bool IsName(string name) =>
        name.Length is > 0 and <= NameLengthMax
        && char.IsAsciiLetterOrDigit(name[0])
        && name.All(static one => char.IsAsciiLetterOrDigit(one) || one is '-' or '_' or '.' or '@')
        && name != Local
        && !IsPath(name);

    /// <summary>True if a value of <c>--context</c> is the path of a connection file.</summary>
    public static bool IsPath(string value) => value.AsSpan().ContainsAny('/', Path.DirectorySeparatorChar) || value.EndsWith(Extension, StringComparison.OrdinalIgnoreCase);

    public string PathOf(string name) => Path.Combine(Place, name + Extension);

    public bool Has(string name) => directory is not null && IsName(name) && File.Exists(PathOf(name));

    /// <exception cref="CommandException">There is no such context.</exception>
    public void Require(string name)
    {
        if (!Has(name))
        {
            throw new CommandException(
                ExitCode.BadArguments, $"there is no context {GoQuote.Text(name)}; there are {string.Join(", ", Names.Append(Local))}. See `tenetctl context --help`");
        }
    }

    /// <param name="context">A name, or the path of a connection file.</param>
    /// <exception cref="CommandException">There is no such context, or its file cannot be used.</exception>
    public ConnectionFile Read(string context)
    {
        if (!IsPath(context))
            Require(context);
        try
        {
            return ConnectionFile.Read(IsPath(context) ? context : PathOf(context));
        }
        catch (ConnectionFileException unusable)
        {
            string text = IsPath(context) ? unusable.Message : $"the context {context} cannot be used: {unusable.Message}. Mend the file, or choose another with --context";
            throw new CommandException(ExitCode.BadArguments, text, unusable);
        }
    }

    public void Add(string name, ConnectionFile file) => Write(PathOf(name), file.ToBytes());

    public void Use(string name) => Write(CurrentPath, Encoding.ASCII.GetBytes(name + "\n"));

    public void Remove(string name) => Change(() => DurableName.Delete(OsFileSystem.ForOutput, PathOf(name)));

    private void Write(string path, byte[] content) => Change(() =>
    {
        DurableDirectory.Create(OsFileSystem.ForOutput, Path.GetFullPath(Place));
        using PrivateFile file = new(path, "Remove it");
        file.Stream.Write(content);
        file.Stream.Finish();
    });

    private void Change(Action change)
    {
        try
        {
            change();
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new CommandException(ExitCode.InputOutput, $"cannot write to {Place}: {failure.Message.TrimEnd('.')}. Set {Variable} to a directory of yours", failure);
        }
    }
}
