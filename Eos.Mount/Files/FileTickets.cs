using Eos.Api;
using Eos.Client;
using static Eos.Api.HoldProtocol;
using static Eos.Api.MountProtocol;

namespace Eos.Mount;

/// <summary>Requests the tickets of an open file, one for each user, and journals them for the next worker.</summary>
internal sealed class FileTickets(OpenFile file, MountContext mount)
{
    private readonly Dictionary<EosClient, Ticket> _tickets = [];
    private bool _isJournaled;

    private Node Node => file.Node;

    /// <summary>Returns the client's ticket, or null if it has none.</summary>
    public Ticket? Find(EosClient client) => _tickets.GetValueOrDefault(client);

    public void Set(EosClient client, FileHeld held) =>
        _tickets[client] = new(mount.Callers.LoginOf(client), held.Ticket, held.Rights);

    public bool TryAdd(EosClient client, Ticket ticket) => _tickets.TryAdd(client, ticket);

    /// <summary>Restores a ticket from the journal, and returns its client.</summary>
    public EosClient Inherit(Ticket ticket)
    {
        var client = mount.Callers.ClientOf(ticket.Login);
        _tickets[client] = ticket;
        _isJournaled = true;
        return client;
    }

    /// <summary>Returns a ticket-based address, or null if the client has no ticket with the given rights.</summary>
    public Address? AddressFor(EosClient client, Rights rights) =>
        Find(client) is { Text.Length: > 0 } ticket && ticket.Rights.HasFlag(rights)
            ? new Address(
                NodeTable.PathOf(Node) is null ? Address.IdPathOf(Node, Node.Stored.Id) : Address.Of(Node).Path,
                null
            )
            {
                Handle = new(ticket.Text, new(Node.Stored.Id)),
            }
            : null;

    /// <summary>Reports an event to the server, and stores the ticket and the entry of its response.</summary>
    /// <param name="name">The only address to try, or null to follow the file.</param>
    public async Task<FileHeld> HoldAsync(EosClient client, HoldKind kind, Rights needs, Address? name, bool delegates)
    {
        var (askedAt, before) = (mount.Nodes.Tick(), Find(client));
        var held = await (
            (name ?? AddressFor(client, needs)) is { } at
                ? AskAsync(at)
                : mount.Locator.WithAddressAsync(Node, client, AskAsync)
        );

        // A renewal must not overwrite a ticket that has received a quota grant in the meantime.
        var current = Find(client);
        if (kind == HoldKind.Renew ? current == before : held.Rights.HasFlag(current?.Rights ?? default))
            Set(client, held);
        if (held.Granted is not null && Node.Open == file)
            Save();
        mount.Nodes.Update(Node, held.Entry, askedAt);
        if (held.IsRemoved)
            mount.MarkRemoved(Node);
        return held;

        Task<FileHeld> AskAsync(Address at)
        {
            var ticketed = at with { Handle = AddressFor(client, Rights.None)?.Handle };
            var (inode, hasChanges) = (
                Node.FileInodeOf(Node.Stored),
                file.Changes is not null && kind != HoldKind.Close
            );
            return client.AskAsync<FileHeld>(
                head => new HoldFile(ticketed.ApplyTo(head), at.Path, inode, kind, needs, hasChanges)
                {
                    Delegates = delegates,
                },
                default
            );
        }
    }

    public void Save()
    {
        mount.Journal.Put(Table.Tickets, Node.Id, Ticket.ListCodec, [.. _tickets.Values]);
        _isJournaled = true;
    }

    public void RemoveFromJournal()
    {
        if (_isJournaled)
            mount.Journal.Remove(Table.Tickets, Node.Id);
        _isJournaled = false;
    }
}
