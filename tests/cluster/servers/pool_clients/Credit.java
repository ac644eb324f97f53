// Two clients with the driver's default settings, which prepare different statements under one name.
// Prints how many credits were committed.
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.SQLException;

class Credit {
  public static void main(String[] arguments) throws SQLException {
    String url = "jdbc:postgresql://" + arguments[0] + "/postgres?user=postgres";
    int committed = 0;
    try (Connection a = DriverManager.getConnection(url); Connection b = DriverManager.getConnection(url)) {
      a.setAutoCommit(false);
      b.setAutoCommit(false);
      PreparedStatement credit = a.prepareStatement("UPDATE account SET balance = balance + ? WHERE id = 1");
      PreparedStatement debit = b.prepareStatement("UPDATE account SET balance = balance - ? WHERE id = 2");
      credit.setInt(1, 0);
      debit.setInt(1, 0);
      for (int i = 0; i < 7; ++i) {
        credit.execute();
        debit.execute();
      }
      a.commit();
      b.commit();
      credit.setInt(1, 1);
      for (; committed < 2; ++committed) {
        credit.execute();
        a.commit();
      }
    } catch (SQLException error) {
      if (!"26000".equals(error.getSQLState())) throw error; // the statement does not exist
    }
    System.out.println(committed);
  }
}
