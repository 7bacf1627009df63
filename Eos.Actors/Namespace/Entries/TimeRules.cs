using Eos.Api;

namespace Eos.Namespace;

/// <summary>Sets access and modification times on request. Listing a directory does not update its atime.</summary>
internal static class TimeRules
{
    /// <summary>Sets the times if the caller may change the mode or write, as uploads can set times too.</summary>
    public static Decision Set(DirectoryState s, PosixProtocol.SetTimes c, Facts facts)
    {
        var (file, refusal) = OwnershipRules.FindFileOrSelf(s, c);
        var entry = file is null ? null : new FileEntry(c.Name, file);
        refusal ??= c.Authorize(s, facts, EntryAction.KeepOpen, entry);
        if (refusal is null && c.Authorize(s, facts, EntryAction.ChangeMode, entry) is not null)
            refusal = c.Authorize(s, facts, EntryAction.Touch, entry);
        return refusal is null
            ? Decision.Accept(new PosixProtocol.TimesSet(c.StampAt(facts), c.Name, c.Accessed, c.Modified), c.Done())
            : c.Refuse(refusal);
    }

    public static DirectoryState Apply(DirectoryState s, PosixProtocol.TimesSet x)
    {
        if (x.Name.Length == 0)
            return s with
            {
                Self = s.Self! with { Times = Changed(s.Self.Times), Accessed = x.Accessed ?? s.Self.Accessed },
            };
        return s.Entries.Find(x.Name) is FileEntry { File: var file }
            ? s.WithFile(x.Name, file with { Times = Changed(file.Times), Accessed = x.Accessed ?? file.Accessed })
            : s;

        Times Changed(Times times) => times with { Changed = x.Stamp.At, Modified = x.Modified ?? times.Modified };
    }
}
