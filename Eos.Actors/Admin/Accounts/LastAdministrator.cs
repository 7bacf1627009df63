using Eos.Identity;
using Eos.Kernel;

namespace Eos.Admin;

/// <summary>Keeps the only administrator from locking herself out. Root may still remove or disable her.</summary>
internal static class LastAdministrator
{
    /// <summary>Returns EBUSY if the named user is the caller, and no other administrator can log in.</summary>
    public static AdminVerdict? Protect(AdminFacts f, string name)
    {
        if (
            f.Users.Uid(name) != f.Who.Uid
            || f.Users.Accounts.User(f.Who.Uid) is not { } self
            || !IsAdministrator(self)
        )
            return null;

        return f.Users.Accounts.Users.Any(user => user.Uid != self.Uid && IsAdministrator(user) && CanLogIn(user))
            ? null
            : AdminVerdict.Refuse(
                Errno.Busy,
                "you are the only administrator who can log in; first add another with 'eos user add NAME --admin'"
            );

        bool IsAdministrator(Account user) => f.Instance[VidBook.Section, $"{user.Uid}:root"] == "true";

        static bool CanLogIn(Account user) => user is { IsDisabled: false } and not { PasswordHash: "", Subject: "" };
    }
}
