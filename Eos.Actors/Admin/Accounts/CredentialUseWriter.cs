using Akka.Actor;
using Eos.Identity;
using Eos.Instance;
using Eos.Kernel;
using Eos.Operations;

namespace Eos.Admin;

/// <summary>
/// Stores the uses of credentials by one write, without an entry in the change log. It skips a credential whose use
/// was recorded recently.
/// </summary>
internal sealed class CredentialUseWriter(
    OperationFacts facts,
    Func<InstanceProtocol.IRequest, Task<InstanceProtocol.IReply>> ask
)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(1);

    /// <summary>Creates a writer that runs outside of any request.</summary>
    public static CredentialUseWriter For(OperationFacts facts, IActorRef instance) => new(facts, async request =>
        {
            try
            {
                return await instance.Ask<InstanceProtocol.IReply>(request, Timeout).ConfigureAwait(false);
            }
            catch (AskTimeoutException)
            {
                return new InstanceProtocol.NotKnown("the metadata store does not respond");
            }
        });

    /// <summary>Returns false if the metadata store does not respond.</summary>
    public async Task<bool> WriteAsync(IEnumerable<UsedCredential> all)
    {
        var (instance, change) = (facts.Instance(), Revision.None);
        foreach (var used in all)
        {
            var use = CredentialUse.At(facts.Now, used.Host, facts.Format);
            if (used.TokenOwner is not { } owner)
            {
                var (section, key) = CredentialUse.LocationOf(used.Id);
                if (FindLastUse(used.Id, instance) is { } last && use.Supersedes(last))
                    change = change.AndRow(InstanceRows.RowOf(section, key), use.Write());
                continue;
            }

            if (
                await ask(new InstanceProtocol.ReadRows(IssuedToken.RowsOf(owner) + used.Id))
                is not InstanceProtocol.Rows read
            )
                return false;
            foreach (
                var row in read.Values.Where(row =>
                    IssuedToken.Parse(row) is var token && token.Id == used.Id && use.Supersedes(token.LastUse)
                )
            )
                change = change.AndRow(row.Key, IssuedToken.WithUse(row.Value, use));
        }

        return change.Rows.IsEmpty
            || await ask(new InstanceProtocol.WriteRows(change.Rows)) is InstanceProtocol.RowWritten;
    }

    /// <summary>Returns null if the credential is no longer stored, so that no row is left behind.</summary>
    private static CredentialUse? FindLastUse(string id, InstanceState instance)
    {
        var colon = id.IndexOf(':') + 1;
        if (id[..colon] == CredentialIds.AccessKey)
            return StoredAccessKey.Find(instance, id[colon..])?.LastUseIn(instance);

        var isStored = id[..colon] switch
        {
            CredentialIds.Password => instance[PasswordRow.Section, id[colon..]] is not null,
            CredentialIds.Login => instance[AccountTable.LoginSection, id[colon..]] is not null,
            CredentialIds.Console => CredentialTable.Of(instance).Families[id].Any(),
            _ => false,
        };
        return isStored ? CredentialUse.Of(id, instance) : null;
    }
}
