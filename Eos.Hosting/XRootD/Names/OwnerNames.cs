using Akka.Actor;
using Eos.Identity;
using Eos.Instance;

namespace Eos.Host.XRootD;

/// <summary>Provides the names of the instance's users and of local users, which are cached for a minute.</summary>
internal sealed class OwnerNames
{
    private static readonly TimeSpan Life = TimeSpan.FromMinutes(1);

    private (UserBook Book, long Until) _known = (UserBook.Empty, 0);

    private volatile AccountTable _accounts = AccountTable.Empty;

    public async ValueTask<UserBook> ReadAsync()
    {
        var (book, until) = _known;
        if (Environment.TickCount64 >= until)
            (book, until) = (await UserFiles.ReadAsync(), Environment.TickCount64 + (long)Life.TotalMilliseconds);
        else if (book.Accounts == _accounts)
            return book;
        _known = (book = book.With(_accounts), until);
        return book;
    }

    /// <summary>Subscribes to the users and teams of the instance.</summary>
    public void Follow(ActorSystem system, IActorRef instance) =>
        system.ActorOf(Props.Create(() => new Follower(this, instance)));

    private sealed class Follower : ReceiveActor
    {
        public Follower(OwnerNames names, IActorRef instance)
        {
            Receive<InstanceProtocol.Published>(published => names._accounts = AccountTable.Of(published.State));
            instance.Tell(new InstanceProtocol.Subscribe());
        }
    }
}
