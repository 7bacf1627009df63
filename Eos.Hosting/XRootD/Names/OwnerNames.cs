using Akka.Actor;
using Eos.Identity;
using Eos.Instance;

namespace Eos.Host.XRootD;

/// <summary>Provides the names of the instance's users and of local users, which are cached for a minute.</summary>
internal sealed class OwnerNames
{
    private static readonly TimeSpan CacheLifetime = TimeSpan.FromMinutes(1);

    private (UserBook Book, long Until) _cache = (UserBook.Empty, 0);

    private volatile AccountTable _accounts = AccountTable.Empty;

    public AccountTable Accounts => _accounts;

    public async ValueTask<UserBook> ReadAsync()
    {
        var (book, until) = _cache;
        if (Environment.TickCount64 >= until)
            (book, until) = (
                await UserFiles.ReadAsync(),
                Environment.TickCount64 + (long)CacheLifetime.TotalMilliseconds
            );
        else if (book.Accounts == _accounts)
            return book;
        _cache = (book = book.With(_accounts), until);
        return book;
    }

    /// <summary>Subscribes to the users and teams of the instance.</summary>
    public void Subscribe(ActorSystem system, IActorRef instance) =>
        system.ActorOf(Props.Create(() => new AccountSubscriber(this, instance)));

    private sealed class AccountSubscriber : ReceiveActor
    {
        public AccountSubscriber(OwnerNames names, IActorRef instance)
        {
            Receive<InstanceProtocol.Published>(published => names._accounts = AccountTable.Of(published.State));
            instance.Tell(new InstanceProtocol.Subscribe());
        }
    }
}
