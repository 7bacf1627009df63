using Akka.Actor;
using Akka.Cluster.Sharding;
using Akka.Persistence;

/// <summary>The application's own sharded persistent actor. It lists the photos whose files Eos has stored.</summary>
public sealed class Album : ReceivePersistentActor
{
    private readonly SortedSet<string> _photos = new(StringComparer.Ordinal);

    public Album(string name)
    {
        PersistenceId = $"album-{name}";
        Recover<string>(photo => _photos.Add(photo));
        Command<AddPhoto>(add => Persist(add.Photo, photo =>
            {
                _photos.Add(photo);
                Sender.Tell(photo);
            }));
        Command<ListPhotos>(_ => Sender.Tell(_photos.ToArray()));
    }

    public static IMessageExtractor Extractor { get; } =
        HashCodeMessageExtractor.Create(16, message => (message as IAlbumRequest)?.Album);

    public override string PersistenceId { get; }
}

public interface IAlbumRequest
{
    string Album { get; }
}

public sealed record AddPhoto(string Album, string Photo) : IAlbumRequest;

public sealed record ListPhotos(string Album) : IAlbumRequest;
