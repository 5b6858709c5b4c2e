namespace Tenet.Client.Past.Reading;

/// <summary>Why a result may lack changes that the user meant to select.</summary>
/// <param name="IsRestricted">The user may read only some of the keys.</param>
/// <param name="HasUnknownAuthors">An author is selected, and that of some changes is not known.</param>
internal readonly record struct Omissions(bool IsRestricted, bool HasUnknownAuthors)
{
    public const string Restriction = "Keys that you may not read are left out";

    public const string UnknownAuthors = "changes whose author this member does not know are left out. Ask another member, or select them by revision";
}
