using Eos.Identity;
using Eos.Kernel;
using Eos.Operations;
using static Eos.Admin.AdminVerdict;

namespace Eos.Admin;

/// <summary>Defines the <c>share</c> commands.</summary>
internal static class ShareVerbs
{
    public static readonly AdminVerb[] All =
    [
        ChangeVerb("add", (f, facts) => new AddShareOperation(f, facts)),
        ChangeVerb("resume", (f, facts) => new AddShareOperation(f, facts)),
        ChangeVerb("leave", (f, facts) => new LeaveShareOperation(f, facts)),
        ChangeVerb("rm", (f, facts) => new RemoveShareOperation(f, facts)),
        ChangeVerb("close", (f, facts) => new CloseToSharesOperation(f, facts), isForLaptops: true),
        ChangeVerb("open", (f, facts) => new OpenToSharesOperation(f, facts), isForLaptops: true),
        UserVerbs.ReadOnlyVerb("share", "ls", f => Run(facts => new ListSharesOperation(f, facts))),
        UserVerbs.ReadOnlyVerb("share", "top", f =>
            Run(facts => f.Has("poll") ? new TopFolderPoll(f, facts) : new TopFolderOperation(f, facts))
        ),
        // The HTTP endpoint sends this as root, because the link's bearer may run no command.
        new("share", "link", AdminRight.Root, f => Run(facts => new ResolveLinkOperation(f, facts))),
    ];

    /// <summary>Defines a command that needs a full login, so that a leaked token or password cannot share.</summary>
    /// <param name="isForLaptops">Whether a sync client's move may run it, with the laptop's password.</param>
    private static AdminVerb ChangeVerb(
        string verb,
        Func<AdminFacts, OperationFacts, Operation> create,
        bool isForLaptops = false
    ) =>
        new("share", verb, AdminRight.Everybody, f =>
            !f.Who.IsLoggedIn && !(isForLaptops && f.Request.Head.Claim.IsSyncClient && f.Who.Proof == Proof.Password)
                ? Refuse(Errno.NotPermitted, $"share {verb}: this command requires a login; run 'eos login'")
                : Run(facts => create(f, facts))
        );
}
