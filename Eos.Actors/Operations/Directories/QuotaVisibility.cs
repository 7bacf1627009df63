using Eos.Identity;
using Eos.Namespace;

namespace Eos.Operations;

/// <summary>Keeps the quota of a home or team directory from other users, such as the recipients of shares.</summary>
internal static class QuotaVisibility
{
    /// <summary>Checks whether a subject's limits and usage in a quota node are hidden from the caller.</summary>
    /// <param name="path">The quota node's path.</param>
    public static bool IsHidden(
        OperationFacts facts,
        Caller caller,
        QuotaProtocol.QuotaRead node,
        string path,
        QuotaSubject subject
    )
    {
        var accounts = facts.Users().Accounts;
        var user = accounts.UserOfHome(path);
        var team = accounts.TeamOfDirectory(path);
        if (user is null && team is null)
            return false;

        // An S3 grantee acts under the ids of the bucket's owner.
        if (caller.Grant is not null)
            return true;

        var isMember = user?.Uid == caller.Uid || (team is not null && caller.IsIn(team.Gid));
        var isOwn =
            subject.Kind == QuotaKind.User
                ? subject.Id == caller.Uid
                : subject != QuotaSubject.Project && caller.IsIn(subject.Id) && node.Book.Limits.ContainsKey(subject);
        return !isMember && !isOwn && facts.AuthorizeWithoutPath(caller, EntryAction.SetQuota, node.Self) is not null;
    }
}
