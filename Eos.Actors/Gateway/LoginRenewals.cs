using Eos.Api;
using Eos.Identity;
using Eos.Instance;
using Eos.Kernel;

namespace Eos.Gateway;

/// <summary>Extends a stored login that is in use, at most once a day. Mutable; owned by one gateway.</summary>
internal sealed class LoginRenewals(Func<OpId> newOp)
{
    private const long Day = 86_400;

    private readonly HashSet<string> _pending = [];

    /// <summary>Returns the change that renews the login, or null if no renewal is due.</summary>
    public InstanceProtocol.Change? RenewIfDue(string token, InstanceState known, Instant now)
    {
        var id = LoginText.IdOf(token);
        return FindDue(known) is not null && _pending.Add(id) ? new(newOp(), Renew) : null;

        StoredLogin? FindDue(InstanceState instance) =>
            CredentialTable.Of(instance).Logins.GetValueOrDefault(id) is { } login
            && login.Expires < now.Seconds + StoredLogin.LifeSeconds - Day
                ? login
                : null;

        Revision Renew(InstanceState instance) =>
            FindDue(instance) is { } login
                ? AccountTable.Store(
                    Revision.None with
                    {
                        Note = $"renew login {id}",
                    },
                    id,
                    login with
                    {
                        Expires = now.Seconds + StoredLogin.LifeSeconds,
                    }
                )
                : Revision.None;
    }

    /// <summary>Clears the pending renewals after a reply, so that the next use can renew again.</summary>
    public void ClearPending() => _pending.Clear();
}
