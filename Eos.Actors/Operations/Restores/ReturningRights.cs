using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;

namespace Eos.Operations;

/// <summary>
/// Chooses the permissions of old contents that return to a name which a file has today. They are never more open than
/// that file. Private contents get no new reader, not even through that file's own shares, which ignore its mode.
/// </summary>
/// <param name="current">Today's file, with its shares and buckets.</param>
internal sealed class ReturningRights(AccessSite current, EosPath path, Caller caller, OperationFacts facts)
{
    private FileRecord Existing => current.File!;

    private EntryComparison Comparison => new(caller, facts);

    /// <summary>Returns an entry that only its owner can use. The rules of administrators stay.</summary>
    public static EntryState Close(EntryState entry)
    {
        var attributes = entry.Attributes.RemoveRange([
            PosixAcl.AccessKey,
            EntryAcl.UserKey,
            EntryAcl.OwnerKey,
            PrivateEntries.InheritedKey,
        ]);
        return entry
            .WithMode(entry.Mode & ~Modes.GroupAndOthers)
            .WithAttributes(entry.IsDirectory ? attributes : attributes.SetItem(PosixRules.Key, PosixRules.Posix));
    }

    /// <summary>
    /// Returns the site that a file from the recycle bin has in place of today's. Of its own shares, only those from
    /// before its deletion count. One from the same second may be newer.
    /// </summary>
    public AccessSite SiteOfRecycled(FileRecord file)
    {
        var site = SiteOf(EarlierStates.WithFormerShareId(file));
        var deleted = RecycleBin.TimeOf(EarlierStates.TraceOf(file));
        return site with { Shares = site.Shares.RemoveAll(share => share.Entry.IsFile && !(share.Created < deleted)) };
    }

    /// <summary>Returns a file with the mode and the ACLs of today's.</summary>
    public FileRecord WithCurrentPermissions(FileRecord file) =>
        file with
        {
            Mode = Existing.Mode,
            SetIds = 0,
            Attributes = RestoredProperties.Merge(
                file.Attributes,
                Existing.Attributes,
                RestoredProperties.IsPermission
            ),
        };

    /// <summary>Returns the record that replaces today's file. It keeps that file's owner and shares.</summary>
    /// <param name="source">The old contents, with the readers that they have.</param>
    /// <param name="preferred">The record with the permissions to use if they are safe.</param>
    /// <exception cref="EosException">EPERM: the caller may not write the file, or no permissions are safe.</exception>
    public FileRecord ChooseForReplacement(AccessSite source, FileRecord preferred)
    {
        var mayChangeMode = May(EntryAction.ChangeMode);
        if (!mayChangeMode && !May(EntryAction.Write.WithoutLocks))
            throw CreateError("belongs to another user, and you cannot write it");

        var hasSameOwner = source.File!.Owner.Uid == Existing.Owner.Uid;
        if (!hasSameOwner && EntryComparison.IsPrivate(source))
            throw CreateError("belongs to another user, who must not get the private contents that it had");

        var own = preferred with
        {
            Owner = Existing.Owner,
            SetIds = preferred.Owner == Existing.Owner ? preferred.SetIds : 0,
            Attributes = RestoredProperties.Merge(preferred.Attributes, Existing.Attributes, key =>
                key is AttributeKeys.ShareId or RecipientEntries.Key
            ),
        };
        var unchanged = WithCurrentPermissions(own);
        FileRecord[] candidates = hasSameOwner && mayChangeMode ? [own, unchanged, Close(unchanged)] : [unchanged];
        return candidates.FirstOrDefault(one => IsSafe(one, source))
            ?? throw CreateError("is open to others, but its earlier contents were private");
    }

    /// <summary>
    /// Returns the record of a file that returns beside today's. It gets no new reader, and so may lose its shares.
    /// </summary>
    /// <inheritdoc cref="ChooseForReplacement" path="/param"/>
    public FileRecord ChooseForCopy(AccessSite source, FileRecord preferred)
    {
        FileRecord[] candidates =
            preferred.Owner == Existing.Owner ? [preferred, WithCurrentPermissions(preferred)] : [preferred];
        return candidates
            .SelectMany(one => new[] { one, one.Unshared() })
            .FirstOrDefault(one => IsSafe(one, source) && !Comparison.HasNewReaders(SiteOf(one), source))
            ?? Close(preferred.Unshared());
    }

    private AccessSite SiteOf(FileRecord file) => (current with { File = file }).WithShares(facts).WithBuckets(path);

    private FileRecord Close(FileRecord file) => Close(new EntryState(current.Directory, file)).File!;

    private bool IsSafe(FileRecord file, AccessSite source)
    {
        var site = SiteOf(file);
        return EntryComparison.KeepsPrivacy(site, source)
            && EntryComparison.KeepsPrivacy(site, current)
            && Comparison.IsNoWider(site, [current])
            && !(EntryComparison.WasClosed(site, source) && Comparison.HasNewReaders(site, source));
    }

    private bool May(EntryAction action) =>
        facts.AuthorizeWithoutPath(caller, action, current.Directory, new FileEntry(path.Name, Existing)) is null;

    private EosException CreateError(string reason) =>
        new(Errno.NotPermitted, $"{path}: cannot be replaced, because it {reason}; keep both instead");
}
