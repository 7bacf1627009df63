using Eos.Kernel;

namespace Eos.Client;

/// <summary>Translates Eos's errors into the exceptions that .NET's file methods throw on Linux.</summary>
internal static class FileErrors
{
    public static Exception ToException(EosException error, string path) =>
        error.Why switch
        {
            _ when error.RejectsCredentials => new UnauthorizedAccessException(error.Message, error),
            Errno.NoEntry => new FileNotFoundException(error.Message, path, error),
            Errno.NotADirectory => ToDirectoryNotFound(error),
            Errno.AccessDenied or Errno.NotPermitted or Errno.IsADirectory or Errno.KeyExpired =>
                new UnauthorizedAccessException(error.Message, error),
            Errno.NameTooLong => new PathTooLongException(error.Message, error),
            _ => ToIOException(error),
        };

    public static IOException ToIOException(EosException error) =>
        new(error.Message, error) { HResult = (int)error.Why };

    public static DirectoryNotFoundException ToDirectoryNotFound(EosException error) => new(error.Message, error);
}
