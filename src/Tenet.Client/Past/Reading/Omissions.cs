namespace Tenet.Client.Past.Reading;

/// <summary>Why a result may lack changes that the user meant to select.</summary>
/// <param name="IsRestricted">The user may read only some of the keys.</param>
/// <param name="UnknownAuthors">Null unless an author is selected, and that of some changes is not known. It says why, and what to do.</param>
internal readonly record struct Omissions(bool IsRestricted, UndoException? UnknownAuthors)
{
    public const string Restriction = "Keys that you may not read are left out";
}
